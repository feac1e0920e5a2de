# What test/scripts.test.ts asks of the linters. Rules for all shell scripts are in .shellcheckrc.

shellcheck:
  - why: the value is a list of words, a device or a fixed path; sh has no arrays
    codes: [SC2013, SC2046, SC2086]
    files:
      - build/rollout/scripts/adopt-examine.sh
      - build/rollout/scripts/adopt-install.sh
      - build/rollout/scripts/adopt-remove.sh
      - build/rollout/scripts/agent-digest.sh
      - agent/cluster/mesh/hold-address.sh
      - image-layers/base/files/usr/lib/clusteros/apply-user-data
      - image-layers/base/files/usr/lib/clusteros/mount-seed
      - image-layers/base/files/usr/lib/clusteros/mount-state
      - image-layers/base/files/usr/lib/clusteros/restore-identity
      - image-layers/k3s/files/usr/lib/clusteros/k3s/clean-up
  - why: the brackets are text, as findmnt prints a bind mount; MEDIUM comes from a sourced file
    codes: [SC1087, SC2153]
    files: [image-layers/base/files/usr/lib/clusteros/mount-seed]
  - why: a variable has the name of the file, and another value
    codes: [SC2094]
    files:
      - build/rollout/scripts/install-enter.sh
      - image-layers/base/files/usr/lib/clusteros/restore-identity
  - why: "`done` is the value of a variable"
    codes: [SC1010]
    files: [image-layers/home/files/usr/lib/clusteros/copy-homes]
  - why: the variable is a constant, or was passed to userdel under `set -e` just before
    codes: [SC2115]
    files:
      - image-layers/k3s/files/usr/lib/clusteros/k3s/clean-up
      - packer/provision/leave.sh
  - why: the loop only counts
    codes: [SC2034]
    files: [build/rollout/scripts/offer.sh]

# As in ruff.toml: https://docs.astral.sh/ruff/settings/
ruff:
  # The oldest Python of a base: Debian 12's.
  target-version: py311
  # traitlets defines it for jupyterhub_config.py.
  builtins: [get_config]
  lint:
    # Pyflakes, pycodestyle's errors without layout, bugbear, and Pylint's errors.
    select: [F, E4, E7, E9, B, PLE]
    # zip() without `strict=` is a matter of style.
    ignore: [B905]

systemd:
  - why: the programs of an image are not on this machine
    pattern: "is not executable: No such file or directory"
  - why: neither are the units of its packages
    pattern: 'Unit \S+ not found'
