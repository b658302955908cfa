# Builds what tests/run tests: the test projects, the package and earlier releases. Source it after test-results.sh.
# shellcheck shell=bash disable=SC2154

# shellcheck source=tests/lib/packages.sh
. "$root/tests/lib/packages.sh"

# The test projects that have a copy with the package's engine, and the folder of those copies.
packaged_projects=() packaged_tests=$root/out/packaged-tests

install_tools() {
  "$root/deploy/packages" --tests && return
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

# build_release KIND COMMIT TARGET: builds a released program from the history, as managed or native code.
build_release() {
  local tree=$folder/$2
  local -x CMAKE_PREFIX_PATH=$root/out/libtorrent
  git -C "$root" cat-file -e "$2" || { say "A shallow clone needs 'git fetch --unshallow'"; return 1; }
  mkdir -p "$tree" "${3%/*}"
  # A newer compiler may warn about old code.
  echo '-p:TreatWarningsAsErrors=false -p:RunAnalyzers=false' >"$tree/Directory.Build.rsp"
  git -C "$root" archive "$2" | tar -x -C "$tree" || return
  # Old releases drop SQLite if the SDK has a distribution's name for the platform.
  sed -i s/NETCoreSdkRuntimeIdentifier/NETCoreSdkPortableRuntimeIdentifier/ "$tree"/Directory.Build.*
  if [ "$1" = native ]; then "$tree/deploy/build"
  else
    # MSBuild's workers are shared with other builds, and would not have this one's priority.
    compile publish "$tree/src/WeightSwarm" --output "$tree/out/weightswarm" --nologo --verbosity quiet -maxcpucount:1
  fi || return
  rm -rf "$3.new"
  mv "$tree/out/weightswarm" "$3.new" && mv -T "$3.new" "$3"
}

# build_releases KIND COMMIT...: builds each once for this system, for the tests that run it beside the current one.
# If one does not build, its tests lack a tool.
build_releases() {
  local commit target system code=0
  system=$(cat /etc/os-release /usr/include/libtorrent/version.hpp | sha256sum)
  mkdir -p "$root/out/released"
  for commit in "${@:2}"; do
    target=$build_cache/released/$commit-$1-${system:0:8}
    [ -d "$target" ] || with_progress "== Building release $commit" build_release "$1" "$commit" "$target" ||
      { say "Release $commit does not build"; code=1; }
    rm -rf "$root/out/released/$commit"
    ln -s "$target" "$root/out/released/$commit"
  done
  return $code
}
