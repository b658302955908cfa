name: CI
on:
  push:
    branches: ["**"]
  pull_request:
permissions:
  contents: read
jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        job: [style, quick, packaged]
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: buildpack-deps:bookworm
      # The tests create namespaces and mount disks.
      options: --privileged --init --volume /dev:/dev
    steps:
      - uses: actions/checkout@v4
        with:
          # The mixed-version test builds a release from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-dotnet@v4
        with:
          dotnet-version: 10.0.x
      - uses: mamba-org/setup-micromamba@v2
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - if: matrix.job == 'packaged'
        uses: actions/cache@v4
        with:
          # The toolchain, the engine and the released programs.
          path: ~/.cache/weightswarm-build
          key: build-${{ hashFiles('deploy/engine/**', 'deploy/lib/**', 'tests/run') }}
      - run: bash .ci/run ${{ matrix.job }}
      - if: always()
        uses: actions/upload-artifact@v4
        with:
          name: test-results-${{ matrix.job }}
          path: out/test-results
          if-no-files-found: ignore
