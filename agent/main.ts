import { describeError, errorAsJson, exitCodeOf } from './base/errors.ts';
import { processes } from './base/host.ts';
import { pathsFrom } from './base/paths.ts';
import { createProgram } from './interface/cli/program.ts';
import { COMMANDS } from './program/commands.ts';

processes.tightenUmask();
const argv = processes.argumentsGiven();
const environment = processes.environment();
try {
  const program = createProgram(COMMANDS, {
    environment,
    paths: pathsFrom(environment),
    print: processes.print,
  });
  processes.setExitCode(await program(argv));
} catch (error) {
  const json = argv.includes('--json');
  const text = json ? JSON.stringify({ error: errorAsJson(error) }) : describeError(error);
  processes.print(json ? 'stdout' : 'stderr', `${text}\n`);
  // Timers and sockets of a start that failed would keep the process, and systemd would not restart it.
  processes.endNow(exitCodeOf(error));
}
