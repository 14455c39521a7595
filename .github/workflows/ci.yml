name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: scripts/bun run check

  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v5
        with:
          # The upgrade tests build earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: ${{ runner.temp }}/bin/micromamba
          init-shell: none
      # Ubuntu's restriction also applies in a privileged container, where some tests are not root.
      - name: Let ordinary users create namespaces
        run: sudo sysctl --write kernel.apparmor_restrict_unprivileged_userns=0
      # The tests need root, Debian's packages and a Docker daemon that sees their files. A job with
      # `container` would get the runner's daemon.
      - name: Run .ci/run on Debian 12
        run: >-
          docker run --rm --init --privileged --cgroupns host --env CI
          --volume /var/lib/docker --volume /tmp
          --volume "$RUNNER_TEMP/bin/micromamba:/usr/local/bin/micromamba:ro"
          --volume "$PWD:/checkout:ro"
          node:20-bookworm sh -c 'cp -R /checkout /nl && /nl/.ci/run'
