# Builds what tests/run tests: the test projects and the package. Source it after test-results.sh.
# shellcheck shell=bash disable=SC2154

# shellcheck source=tests/lib/packages.sh
. "$root/tests/lib/packages.sh"

# The test projects that have a copy with the package's engine, and the folder of those copies.
packaged_projects=() packaged_tests=$root/out/packaged-tests

install_tools() {
  "$root/deploy/packages" --tests && need_node && return
  if is_ci; then abort "could not install the tests' tools"; fi
  say "Tests that need a missing tool will be skipped"
}

compile_projects() {
  local project
  for project; do
    with_progress "== Building ${project##*/}" compile build "$root/$project" "${quick_options[@]}" --nologo \
      --verbosity quiet -consoleLoggerParameters:NoSummary || return
  done
}

# build NAME PATH...: builds projects or the solution, as the stage NAME. It shares its output with deploy/try.
build() {
  [ "${*:2}" = "tests/$core" ] || "$root/deploy/packages" --try || abort "could not install the build's dependencies"
  measure "$1" compile_projects "${@:2}" || abort "the build failed: ${*:2}"
}

# Unpacks the archive of RELEASE_UNDER_TEST to where deploy/build would have left the program.
unpack_released_program() {
  local archive
  archive=$(provide_package tar) || return
  rm -rf "$published"
  mkdir -p "$published"
  tar --extract --file "$archive" --directory "$published" --strip-components 1
}

# Builds the Debian package, and unpacks its program into $packaged. Other systems get the same program unpackaged.
build_package() {
  [ -z "${RELEASE_UNDER_TEST:-}" ] || unpack_released_program || abort "the release cannot be unpacked"
  if [ -f /etc/debian_version ]; then
    packaged=$root/out/packaged/usr/lib/weightswarm
    rm -rf "$root/out/packaged"
    PACKAGE_UNDER_TEST=$(measure Package provide_package deb) &&
      dpkg-deb --extract "$PACKAGE_UNDER_TEST" "$root/out/packaged"
  else
    packaged=$published
    measure Package "$root/deploy/build"
  fi || abort "the package does not build"
  export PACKAGE_UNDER_TEST PROGRAM_UNDER_TEST=$packaged/weightswarm
}

# use_packaged_engine PROJECT...: from now on, these built tests run from a copy that has the package's libtorrent.
use_packaged_engine() {
  local project copy
  mkdir -p "$packaged_tests"
  for project; do
    copy=$packaged_tests/$project
    rm -rf "$copy"
    cp --archive --link "$quick_build/bin/$project/release" "$copy" || abort "$project cannot be copied"
    cp --remove-destination "$packaged"/lib*torrent* "$copy/" || abort "no engine to copy"
    packaged_projects+=("$project")
  done
}

# prepare_packaged PROJECT...: builds these tests and the package, and has the tests use it.
prepare_packaged() {
  [ $# -eq 0 ] || build Building "${@/#/tests/}"
  build_package
  use_packaged_engine "$@"
}
