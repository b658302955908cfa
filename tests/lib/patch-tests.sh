# Runs tests/libtorrent. Source it after deploy/common.sh.
# shellcheck shell=bash disable=SC2154
. "$root/deploy/lib/debian-root.sh"
. "$root/deploy/lib/toolchain.sh"
. "$root/deploy/lib/engine-steps.sh"

# Tests the libtorrent that build_libtorrent has compiled.
run_patch_tests() {
  local folder=$root/out/patch-tests/$libtorrent_name-${libtorrent_build##*/}
  build_with_cmake "$root/tests/libtorrent" "$folder" -DLIBTORRENT_BUILD="$libtorrent_build" \
    -DLibtorrentRasterbar_DIR="$libtorrent_build/installed/lib/cmake/LibtorrentRasterbar"
  (cd "$folder" && ./patch_tests)
}
