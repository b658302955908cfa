# Compiles the program to native code, for this machine or for arm64. Source it after common.sh and debian-root.sh.
# shellcheck shell=bash disable=SC2154,SC2034

case "$(uname -m)" in
  x86_64) host_architecture=amd64 ;;
  aarch64) host_architecture=arm64 ;;
  *) host_architecture=$(uname -m) ;;
esac

# select_target ARCHITECTURE: sets $architecture and $machine (Debian's and the kernel's name for it), $published, and
# $sysroot, the folder with the target's libraries. That is empty unless the build is a cross build.
select_target() {
  case "$1" in
    amd64 | x86_64) architecture=amd64 machine=x86_64 ;;
    arm64 | aarch64) architecture=arm64 machine=aarch64 ;;
    *) fail "cannot build for '$1': the architectures are amd64 and arm64" ;;
  esac
  sysroot=
  [ "$architecture" != "$host_architecture" ] || return 0
  [ "$host_architecture" = amd64 ] || fail "cannot build for $architecture on $host_architecture: use an amd64 machine"
  cross=$root/out/arm64
  sysroot=$cross/sysroot published=$cross/weightswarm
}

# Builds the program into $published. As native code it starts quickly, and needs no .NET where it runs.
compile() {
  local options=()
  need_dotnet
  "$root/deploy/packages"
  [ -z "$sysroot" ] || prepare_cross_build
  rm -rf "$published"
  with_progress "Compiling WeightSwarm to native code for $architecture; the first time takes a few minutes" \
    dotnet publish "$root/src/WeightSwarm" --configuration Release --output "$published" --verbosity quiet --nologo \
    -p:Native=true "${options[@]}" >&2
  rm -f "$published"/*.{pdb,dbg}
  [ -x "$published/weightswarm" ] || fail "the build left no program at $published/weightswarm"
}

# Downloads the arm64 libraries and sets $options for dotnet. It always starts afresh, because apt does not update
# this download.
prepare_cross_build() {
  "$root/deploy/packages" --arm64
  rm -rf "$cross"
  say "Downloading Debian's arm64 libraries"
  extract_debian "$sysroot" arm64 libtorrent-rasterbar-dev libssl-dev libc6-dev zlib1g-dev \
    "libstdc++-$(aarch64-linux-gnu-g++ -dumpversion)-dev"
  make_links_relative "$sysroot"
  printf 'set(CMAKE_%s)\n' 'SYSTEM_NAME Linux' 'SYSTEM_PROCESSOR aarch64' 'CXX_COMPILER aarch64-linux-gnu-g++' \
    "SYSROOT \"$sysroot\"" FIND_ROOT_PATH_MODE_{'PROGRAM NEVER',{LIBRARY,INCLUDE,PACKAGE}' ONLY'} \
    >"$cross/toolchain.cmake"
  export CMAKE_TOOLCHAIN_FILE=$cross/toolchain.cmake
  options=(
    --runtime linux-arm64 -p:ObjCopyName=aarch64-linux-gnu-objcopy -p:CppCompilerAndLinker="$root/deploy/arm64-linker"
    -p:SysRoot="$sysroot"
    # Keeps arm64 files out of the folders of ordinary builds.
    --artifacts-path "$cross/dotnet" -p:NativeBuild="$cross/shim"
    # A restore for another runtime would rewrite the committed lock files.
    -p:NuGetLockFilePath=obj/arm64.lock.json -p:RestoreLockedMode=false
  )
}

# run_program ARGUMENT...: runs the program in $published, under emulation after a cross build.
run_program() {
  if [ -z "$sysroot" ]; then "$published/weightswarm" "$@"
  else qemu-aarch64-static -L "$sysroot" "$published/weightswarm" "$@"
  fi
}
