# The C++ toolchain of the packages. Source it after common.sh.
# shellcheck shell=bash disable=SC2154,SC2034

# SQLite's library, statx and renameat2 rule out an older one.
oldest_glibc=2.28

case "$(uname -m)" in
  x86_64) host_architecture=amd64 ;;
  aarch64) host_architecture=arm64 ;;
  *) host_architecture=$(uname -m) ;;
esac

# select_target ARCHITECTURE: sets $architecture, $machine and $conda_platform (Debian's, the kernel's and conda's name
# for it), and $published.
select_target() {
  case "$1" in
    amd64 | x86_64) architecture=amd64 machine=x86_64 conda_platform=linux-64 ;;
    arm64 | aarch64) architecture=arm64 machine=aarch64 conda_platform=linux-aarch64 ;;
    *) fail "cannot build for '$1': the architectures are amd64 and arm64" ;;
  esac
  is_cross_build || return 0
  [ "$host_architecture" = amd64 ] || fail "cannot build for $architecture on $host_architecture: use an amd64 machine"
  published=$root/out/arm64/weightswarm
}

is_cross_build() { [ "$architecture" != "$host_architecture" ]; }

# Whether the selected toolchain builds for $oldest_glibc. The system's builds only for this distribution's release.
is_portable() { [ -n "$sysroot" ]; }

# need_micromamba WHAT
need_micromamba() {
  command -v micromamba >/dev/null ||
    fail "$1 needs micromamba, which downloads the compiler for glibc $oldest_glibc: install it as" \
      "https://mamba.readthedocs.io/en/latest/installation/micromamba-installation.html says"
}

select_system_toolchain() {
  "$root/deploy/packages" --engine
  tools='' cmake_options=() toolchain=/usr target_libraries=/usr sysroot=''
}

# Selects conda-forge's toolchain if micromamba is installed, and otherwise the system's. Sets $tools, the prefix of
# g++ and strip, $cmake_options, $toolchain and $target_libraries. For conda-forge's, it also sets $sysroot.
select_toolchain() {
  if is_cross_build; then need_micromamba "a build for $architecture"; fi
  if ! command -v micromamba >/dev/null; then
    say "micromamba is not installed, so this build is only for this distribution's release and later ones"
    select_system_toolchain
    return
  fi
  "$root/deploy/packages" --source
  toolchain=$build_cache/toolchain-$architecture target_libraries=$build_cache/libraries-$architecture
  tools=$toolchain/bin/$machine-conda-linux-gnu- sysroot=$toolchain/$machine-conda-linux-gnu/sysroot
  install_from_conda "$toolchain" "sysroot_$conda_platform=$oldest_glibc" "gxx_impl_$conda_platform=14" \
    libboost-headers=1.83 patchelf
  # OpenSSL reads its configuration from below its prefix, so on a user's machine only root may be able to write there.
  install_from_conda "$target_libraries" --platform "$conda_platform" --relocate-prefix /etc openssl=3.6.5 zlib=1.3
  cmake_options=(
    -DCMAKE_SYSTEM_NAME=Linux -DCMAKE_SYSTEM_PROCESSOR="$machine" -DCMAKE_SYSROOT="$sysroot"
    -DCMAKE_C_COMPILER="${tools}gcc" -DCMAKE_CXX_COMPILER="${tools}g++" -DCMAKE_FIND_ROOT_PATH="$build_cache"
    -DCMAKE_FIND_ROOT_PATH_MODE_{PROGRAM=NEVER,LIBRARY=ONLY,INCLUDE=ONLY,PACKAGE=ONLY}
    -DOPENSSL_ROOT_DIR="$target_libraries" -DBoost_INCLUDE_DIR="$toolchain/include"
  )
}

# Selects conda-forge's newest compiler, Boost and OpenSSL, to find what the next distributions will break.
select_newest_toolchain() {
  need_micromamba "a build with the newest toolchain"
  "$root/deploy/packages" --source
  toolchain=$build_cache/toolchain-newest target_libraries=$build_cache/toolchain-newest sysroot=''
  tools=$toolchain/bin/$machine-conda-linux-gnu-
  # An earlier download may no longer be the newest.
  rm -f "$toolchain/installed"
  install_from_conda "$toolchain" "gxx_impl_$conda_platform" libboost-headers openssl
  cmake_options=(
    -DCMAKE_C_COMPILER="${tools}gcc" -DCMAKE_CXX_COMPILER="${tools}g++"
    -DOPENSSL_ROOT_DIR="$toolchain" -DBoost_INCLUDE_DIR="$toolchain/include" -DBoost_NO_BOOST_CMAKE=ON
  )
}

# list_versions PREFIX FILE...: prints the symbol versions that the files need, such as 2.28 for GLIBC, oldest first.
list_versions() {
  readelf --version-info --wide "${@:2}" | sed -n "s/.*Name: $1_\([0-9.]*\) .*Version: .*/\1/p" |
    sort --version-sort --unique
}

# check_portable FOLDER: fails unless the program there loads on $oldest_glibc, and searches no folder but its own.
check_portable() {
  local file newest
  for file in "$1"/weightswarm "$1"/lib*.so*; do
    newest=$({ echo $oldest_glibc; list_versions GLIBC "$file"; } | sort --version-sort | tail -n 1)
    [ "$newest" = $oldest_glibc ] ||
      fail "${file##*/} needs glibc $newest instead of $oldest_glibc: run this without --no-build, or pin its package"
    case "$("$toolchain/bin/patchelf" --print-rpath "$file")" in
      '' | \$ORIGIN) ;;
      *) fail "${file##*/} would load libraries from a folder of this machine: run this without --no-build" ;;
    esac
  done
  # The system's OpenSSL 3 takes precedence over the bundled one.
  newest=$(list_versions OPENSSL "$1"/lib*torrent*)
  [ "$newest" = 3.0.0 ] || fail "the engine needs OpenSSL ${newest##*$'\n'}, and would not load with OpenSSL 3.0"
}
