/**
 * Open MPI meets its other processes by PMIx, MPICH by PMI-2. Under the wrong one each process finds itself alone, does
 * all of the work and ends with 0 (MPICH 4.2.1 under pmix, Open MPI 5.0.7 under pmi2). So srun looks which library a
 * program is linked with; `--mpi` on the command line still decides. Distributed by the controller with slurm.conf; see
 * https://slurm.schedmd.com/cli_filter_plugins.html. An interpreter is linked with neither, and gets PMIx.
 */
export const CLI_FILTER_LUA = `-- Written by node-agent: has srun start MPICH's programs by PMI-2.
local function found(program)
  if program:find("/", 1, true) then return program end
  for folder in (os.getenv("PATH") or ""):gmatch("[^:]+") do
    local path = folder .. "/" .. program
    local file = io.open(path, "rb")
    if file then
      file:close()
      return path
    end
  end
end

-- The file contains the library's name as plain text.
local function names(path, library, mebibytes)
  local file = io.open(path, "rb")
  if not file then return false end
  local before, has = "", false
  for _ = 1, mebibytes do
    local part = file:read(1048576)
    if not part then break end
    has = (before .. part):find(library, 1, true) ~= nil
    if has then break end
    before = part:sub(-64)
  end
  file:close()
  return has
end

-- The MPICH of Ubuntu 24.04 is built for PMIx, and speaks nothing else. A library names those that it needs at its start.
local function speaks_pmi2(program)
  return names(program, "libmpich.so", 64) and not names("/usr/lib/x86_64-linux-gnu/libmpich.so.12", "libpmix.so", 2)
end

function slurm_cli_setup_defaults(options, early)
  return slurm.SUCCESS
end

function slurm_cli_pre_submit(options, offset)
  if options["type"] ~= "srun" or options["mpi"] ~= nil then return slurm.SUCCESS end
  local program = options["argv"][1] and found(options["argv"][1])
  if program and speaks_pmi2(program) then options["mpi"] = "pmi2" end
  return slurm.SUCCESS
end

function slurm_cli_post_submit(offset, job, step)
  return slurm.SUCCESS
end

return slurm.SUCCESS
`;
