# A tag drafts a release if the packages build and install. The draft's notes list the result of every other test.
# A manual run rehearses one: it does everything else, and shows the release notes.
name: Release
on:
  push:
    tags: ["v*"]
  workflow_dispatch:
permissions:
  contents: read
jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: buildpack-deps:bookworm
      # podman builds the images.
      options: --privileged --init --volume /dev:/dev
    outputs:
      stages: ${{ steps.list.outputs.stages }}
    steps:
      - uses: actions/checkout@v7
        with:
          # A version's file names depend on its tag.
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/prepare
      - run: .ci/release build "$TAG"
        env:
          TAG: ${{ github.ref_type == 'tag' && github.ref_name || '' }}
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: out/release
          if-no-files-found: error
          overwrite: true
      - id: list
        run: |
          stages=$(.ci/release stages)
          echo "stages=$stages" >>"$GITHUB_OUTPUT"
  ci:
    uses: ./.github/workflows/ci.yml
  check:
    name: check (${{ matrix.stage }})
    needs: build
    strategy:
      fail-fast: false
      matrix:
        stage: ${{ fromJSON(needs.build.outputs.stages) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: buildpack-deps:bookworm
      # The tests create namespaces and mount disks.
      options: --privileged --init --volume /dev:/dev
    steps:
      - uses: actions/checkout@v7
        with:
          # The upgrade tests build the last release from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/prepare
      - uses: actions/download-artifact@v8
        with:
          name: release
          path: out/release
      - run: .ci/release check "$STAGE"
        # Shorter than the job's timeout, so that the logs are still uploaded.
        timeout-minutes: 100
        env:
          STAGE: ${{ matrix.stage }}
      - if: ${{ !cancelled() }}
        uses: actions/upload-artifact@v7
        with:
          name: test-results-${{ matrix.stage }}
          path: out/test-results
          if-no-files-found: ignore
          overwrite: true
      - if: ${{ !cancelled() }}
        uses: actions/upload-artifact@v7
        with:
          name: result-${{ matrix.stage }}
          path: out/release-results
          if-no-files-found: ignore
          overwrite: true
  draft:
    needs: [build, ci, check]
    if: ${{ !cancelled() && needs.build.result == 'success' }}
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    env:
      REPOSITORY: ${{ github.server_url }}/${{ github.repository }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          name: release
          path: out/release
      - uses: actions/download-artifact@v8
        with:
          pattern: result-*
          merge-multiple: true
          path: out/release-results
      - run: mkdir -p out/release-results && echo "$RESULT" >out/release-results/ci
        env:
          RESULT: ${{ needs.ci.result }}
      - run: .ci/release notes "$REPOSITORY" >>"$GITHUB_STEP_SUMMARY"
      - if: github.event_name == 'push'
        run: .ci/release draft "$REPOSITORY"
        env:
          GH_TOKEN: ${{ github.token }}
