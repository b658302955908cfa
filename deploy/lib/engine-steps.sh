# Builds the libtorrent that the packages bundle, and our native library against it.
# Source it after common.sh, debian-root.sh and toolchain.sh.
# shellcheck shell=bash disable=SC2154

# Before changing these, read docs/internals/libtorrent.md.
libtorrent_version=2.0.11
libtorrent_sha256=78ab1f98874be1a10438734f7870d8bc3bd5289e1af527d68170ed055c1f56b2

libtorrent_archive=$build_cache/libtorrent-rasterbar_$libtorrent_version.orig.tar.xz
libtorrent_patches=("$root"/deploy/engine/{backports,patches}/*.patch)
libtorrent_cmake=$root/deploy/engine/libtorrent.cmake
# Checkouts share the cache, and one must never get the library of another's patches. Their descriptions do not count.
libtorrent_name=$libtorrent_version-$(sed --separate --quiet '/^--- /,$p' "${libtorrent_patches[@]}" |
  cat - "$libtorrent_cmake" | sha256sum | cut -c 1-8)
libtorrent_source=$build_cache/$libtorrent_name/source

# logged COMMAND...: shows the command's output only if it fails.
logged() {
  "$@" >"$build_cache/log" 2>&1 9>&- || { tail -n 20 "$build_cache/log" >&2; return 1; }
}

has_libtorrent_archive() { sha256sum --check --status <<<"$libtorrent_sha256  $libtorrent_archive" 2>/dev/null; }

# Downloads the source from this machine's Debian mirror, or from Debian's own servers. Only the checksum is trusted.
download_libtorrent() {
  local mirror name=${libtorrent_archive##*/}
  [[ ${LIBTORRENT_VERSION:-$libtorrent_version}- == "$libtorrent_version"-* ]] ||
    fail "LIBTORRENT_VERSION is $LIBTORRENT_VERSION, but only $libtorrent_version is tested: unset LIBTORRENT_VERSION"
  has_libtorrent_archive && return
  for mirror in $(debian_mirror Debian) http://{deb,archive}.debian.org/debian/; do
    curl --fail --silent --show-error --location --connect-timeout 30 --output "$libtorrent_archive" \
      "${mirror}pool/main/libt/libtorrent-rasterbar/$name" || continue
    has_libtorrent_archive && return
    say "Warning: $name from $mirror has the wrong checksum"
  done
  fail "cannot download $name with SHA-256 $libtorrent_sha256: get it from a Debian mirror, and put it in $build_cache"
}

# Unpacks and patches the source, once.
unpack_libtorrent() {
  local file fresh=$libtorrent_source.new
  [ ! -d "$libtorrent_source" ] || return 0
  rm -rf "$fresh"
  mkdir -p "$fresh"
  tar --extract --file "$libtorrent_archive" --directory "$fresh" --strip-components 1 --no-same-owner
  for file in "${libtorrent_patches[@]}"; do
    logged patch --directory "$fresh" --strip 1 --fuzz 0 --force --no-backup-if-mismatch --input "$file" ||
      fail "$file does not apply"
  done
  cp "$libtorrent_cmake" "$fresh/weightswarm.cmake"
  mv "$fresh" "$libtorrent_source"
}

# Prints the number of compiler jobs: one for each processor, and at most one for each 2 GB of memory.
count_jobs() {
  awk -v jobs="$(nproc)" '/^MemTotal:/ { while (jobs > 1 && jobs * 2000000 > $2) jobs--; print jobs }' /proc/meminfo
}

# build_with_cmake SOURCE FOLDER OPTION...
build_with_cmake() {
  logged cmake -S "$1" -B "$2" "${@:3}" "${cmake_options[@]}" -DCMAKE_BUILD_TYPE=Release \
    -DCMAKE_SHARED_LINKER_FLAGS=-Wl,-z,relro,-z,now \
    -DCMAKE_CXX_FLAGS_RELEASE="-O2 -DNDEBUG -D_FORTIFY_SOURCE=2 -fstack-protector-strong -fstack-clash-protection" \
    -DCMAKE_CXX_FLAGS="\"-ffile-prefix-map=$build_cache=.\"" &&
    logged cmake --build "$2" --parallel "${CMAKE_BUILD_PARALLEL_LEVEL:-$(count_jobs)}" && return
  fail "cannot compile $1: see $build_cache/log"
}

# Compiles libtorrent with the selected toolchain, and installs it into $libtorrent_build/installed.
build_libtorrent() {
  local versions folder
  mkdir -p "$build_cache"
  exec 9>"$build_cache/lock"
  flock 9
  download_libtorrent
  unpack_libtorrent
  # Upgraded packages have old file times, so make would not notice them.
  versions=$("${tools}g++" --version |
    cat - "$toolchain/include/boost/version.hpp" "$target_libraries/include/openssl/opensslv.h" | sha256sum)
  folder=$build_cache/$libtorrent_name/$architecture-${versions:0:8}
  with_progress "Compiling libtorrent $libtorrent_version for $architecture; the result is kept in $build_cache" \
    build_with_cmake "$libtorrent_source" "$folder" -DCMAKE_CXX_STANDARD=17 -Dlogging=OFF \
    -DCMAKE_PROJECT_INCLUDE="$libtorrent_source/weightswarm.cmake" -DCMAKE_INSTALL_PREFIX="$folder/installed" \
    -DCMAKE_INSTALL_LIBDIR=lib -DCMAKE_REQUIRE_FIND_PACKAGE_OpenSSL=ON
  logged cmake --install "$folder"
  exec 9>&-
  libtorrent_build=$folder
}

# Compiles both libraries. Sets $engine_libraries to them and to those that they need from the selected toolchain.
build_engine() {
  build_libtorrent
  local shim=$root/out/engine/$libtorrent_name-${libtorrent_build##*/} installed=$libtorrent_build/installed/lib
  build_with_cmake "$root/src/WeightSwarm.Torrent/native" "$shim" -DCMAKE_BUILD_WITH_INSTALL_RPATH=ON \
    -DCMAKE_INSTALL_RPATH=\$ORIGIN -DLibtorrentRasterbar_DIR="$installed/cmake/LibtorrentRasterbar"
  engine_libraries=("$installed/libtorrent-rasterbar.so.2.0" "$shim/libweightswarm_torrent.so")
  if is_portable; then
    engine_libraries+=("$toolchain"/lib/gcc/*/*/{libstdc++.so.6,libgcc_s.so.1})
    engine_libraries+=("$target_libraries"/lib/lib{ssl,crypto}.so.3)
  fi
}

# install_engine FOLDER: copies $engine_libraries there.
install_engine() {
  local library
  for library in "${engine_libraries[@]}"; do
    install --mode=0644 --strip --strip-program="${tools}strip" "$library" "$1/"
    # conda-forge's compiler adds its own folder to the search path.
    if is_portable; then "$toolchain/bin/patchelf" --set-rpath \$ORIGIN "$1/${library##*/}"; fi
  done
}

# make_engine FOLDER: gives the built program in that folder the bundled libtorrent.
make_engine() {
  [ -f "$1/libweightswarm_torrent.so" ] || fail "$1 has no built program: name a folder such as $published"
  select_toolchain
  build_engine
  install_engine "$1"
  say "Bundled libtorrent $libtorrent_version"
}
