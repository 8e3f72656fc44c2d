# The checks that take too long for every change. They are all in .ci/long, so they run anywhere.
name: long
on:
  schedule: [{cron: "17 2 * * *"}]
  workflow_dispatch:
permissions: {contents: read}
jobs:
  run:
    strategy:
      fail-fast: false
      matrix:
        part: [heavy, tests, demos, proxy, upgrade, releases, chaos-steps, chaos-disks, chaos-cluster, gray, guarantees, sim, black-box, mutants, soak]
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@v4
        with: {fetch-depth: 0, persist-credentials: false}
      - uses: actions/setup-dotnet@v4
        with: {global-json-file: global.json}
      - uses: mamba-org/setup-micromamba@v2
      - run: sudo --preserve-env=PATH,DOTNET_ROOT .ci/long ${{ matrix.part }}
