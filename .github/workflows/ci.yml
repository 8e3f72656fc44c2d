# What a change must pass. Everything for Linux is in .ci/run and .ci/long, so it runs anywhere.
name: ci
on:
  push: {branches: [main]}
  pull_request:
permissions: {contents: read}
concurrency: {group: "ci-${{ github.ref }}", cancel-in-progress: true}
jobs:
  run:
    strategy:
      fail-fast: false
      matrix: {check: [run quick, run simulation, run integration, run clients, run faults, long heavy]}
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
        with: {fetch-depth: 0, persist-credentials: false}
      - uses: actions/setup-dotnet@v4
        with: {global-json-file: global.json}
      - uses: mamba-org/setup-micromamba@v2
      - run: sudo --preserve-env=PATH,DOTNET_ROOT .ci/${{ matrix.check }}
  # The development node, the .NET packages and schedctl on the systems that run no clusters.
  portable:
    strategy:
      fail-fast: false
      matrix: {runs-on: [windows-2025, macos-15]}
    runs-on: ${{ matrix.runs-on }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
        with: {persist-credentials: false}
      - uses: actions/setup-dotnet@v4
        with: {global-json-file: global.json}
      - run: dotnet build tests/portable --configuration Release -p:RunAnalyzers=false
      - run: dotnet artifacts/bin/Portable/release/Sched.Tests.Portable.dll
