# Builds, verifies and boots the image of each base on a runner that GitHub hosts. Copy this file to .github/workflows/.
name: image
on: [push, workflow_dispatch]
permissions:
  contents: read

jobs:
  image:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        base: [debian-13, ubuntu-24.04, ubuntu-26.04]
    env:
      BASE: ${{ matrix.base }}
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v6
        with:
          node-version: 24
      # Packages and the agent of earlier builds.
      - uses: actions/cache@v4
        with:
          path: ~/.cache/clusteros
          key: clusteros-${{ matrix.base }}-${{ github.run_id }}
          restore-keys: clusteros-${{ matrix.base }}-

      # The runner has KVM, but its account may not use it.
      - run: sudo chown "$USER" /dev/kvm
      # Ubuntu allows user namespaces only to root; images are built in one.
      - run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - run: npm run setup
      - run: sudo apt-get install --yes debian-archive-keyring

      - run: npx clusteros-build release --base "$BASE"
      - run: npx clusteros-build boot --run 'srun hostname && sudo node-agent status'
      - run: npx clusteros-build cache prune
      - uses: actions/upload-artifact@v5
        with:
          name: release-${{ matrix.base }}
          path: dist/release/
