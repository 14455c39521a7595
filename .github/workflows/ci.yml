name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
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

  # A change runs the CI tier. The nightly run, and one started by hand, has a job for each part of
  # the release tier.
  plan:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    outputs:
      runs: ${{ steps.list.outputs.runs }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - id: list
        shell: bash
        run: |
          case "$GITHUB_EVENT_NAME" in
            push | pull_request) runs='["ci"]' ;;
            # The data of etcd's scenarios is not in the repository.
            *) runs=$(scripts/test parts | jq -Rnc '[inputs | split(" ")[0] | select(. != "etcd") | "release " + .]') ;;
          esac
          echo "runs=$runs" >>"$GITHUB_OUTPUT"

  test:
    needs: plan
    strategy:
      fail-fast: false
      matrix:
        run: ${{ fromJSON(needs.plan.outputs.runs) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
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
      # `container` would get the runner's daemon. Without the recorded results, every part runs, which
      # also finds a failure that the guarded paths of a part have missed. Debian's Python and GCC are too old.
      - name: Run .ci/run on Debian 12
        env:
          RUN: ${{ matrix.run }}
        run: >-
          docker run --rm --init --privileged --cgroupns host --env CI --env RUN
          --volume /var/lib/docker --volume /tmp
          --volume "$RUNNER_TEMP/bin/micromamba:/usr/local/bin/micromamba:ro"
          --volume "$PWD:/checkout:ro"
          node:26-bookworm sh -ec '
          micromamba create --yes --quiet --prefix /opt/tools --channel conda-forge python=3.15 gcc=16;
          ln -s /opt/tools/bin/python3 /opt/tools/bin/gcc /usr/local/bin;
          cp -R /checkout /nl; rm -f /nl/tests/release-results.jsonl; /nl/.ci/run $RUN'
