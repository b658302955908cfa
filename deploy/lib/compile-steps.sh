# Compiles the program to native code. Source it after common.sh, toolchain.sh and engine-steps.sh.
# shellcheck shell=bash disable=SC2154

# publish OPTION...: builds the program into $published. As native code it starts quickly, and needs no .NET.
# The compilers use all cores themselves. In a worker of MSBuild, their CPU time would be missing from CI's table.
publish() {
  rm -rf "$published"
  with_progress "Compiling WeightSwarm to native code for $architecture; the first time takes a few minutes" \
    compile publish "$root/src/WeightSwarm" --output "$published" --verbosity quiet --nologo -p:Native=true \
    -maxcpucount:1 "$@" >&2
  rm -f "$published"/*.pdb
  [ -x "$published/weightswarm" ] || fail "the build left no program at $published/weightswarm"
}

# Builds with the selected toolchain, and without the engine, which the caller adds.
compile_without_engine() {
  local runtime=linux-${architecture/amd/x}
  local options=(
    --runtime "$runtime" "${quick_options[@]}" -p:BundlesEngine=true
    # A restore for one runtime would rewrite the committed lock files.
    -p:NuGetLockFilePath="obj/$runtime.lock.json" -p:RestoreLockedMode=false
  )
  need_dotnet
  if is_portable; then
    export LINKER=${tools}gcc LINKER_LIBRARIES=$target_libraries/lib
    options+=(-p:CppCompilerAndLinker="$root/deploy/lib/linker" -p:ObjCopyName="${tools}objcopy" -p:SysRoot="$sysroot")
  fi
  # The SDK would not link again for another toolchain.
  rm -f "$quick_build/bin/WeightSwarm/release_$runtime/native/weightswarm"
  publish "${options[@]}"
  if is_portable; then "$toolchain/bin/patchelf" --remove-rpath "$published/weightswarm"; fi
}

# Builds the program with the bundled engine into $published.
compile_with_engine() {
  select_toolchain
  build_engine
  compile_without_engine
  install_engine "$published"
  # An upgraded package may bring a library that needs a newer glibc.
  if is_portable; then check_portable "$published"; fi
}

# run_program ARGUMENT...: runs the program in $published, under emulation after a cross build.
run_program() {
  if is_cross_build; then
    qemu-aarch64-static -L "$sysroot" -E LD_LIBRARY_PATH="$target_libraries/lib" "$published/weightswarm" "$@"
  else "$published/weightswarm" "$@"
  fi
}
