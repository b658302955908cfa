name: CI
on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: buildpack-deps:bookworm
      # The tests create namespaces and mount disks.
      options: --privileged --init --volume /dev:/dev
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/prepare
      - uses: actions/cache@v5
        with:
          # The toolchain, the engine and the released programs.
          path: ~/.cache/weightswarm-build
          key: build-${{ hashFiles('deploy/engine/**', 'deploy/lib/**', 'tests/run') }}
      - run: bash .ci/run
      - if: ${{ !cancelled() }}
        uses: actions/upload-artifact@v7
        with:
          name: test-results
          path: out/test-results
          if-no-files-found: ignore
          overwrite: true
