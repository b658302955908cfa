# Builds the libtorrent that the packages bundle from Debian's source package, and our native library against it.
# Source it after common.sh, debian-root.sh and compile-steps.sh.
# shellcheck shell=bash disable=SC2154

engine_cache=${XDG_CACHE_HOME:-$HOME/.cache}/weightswarm-build
oldest_libtorrent=2.0.11

# logged COMMAND...: shows the command's output only if it fails.
logged() {
  "$@" >"$engine_cache/log" 2>&1 9>&- || { tail -n 20 "$engine_cache/log" >&2; return 1; }
}

# Downloads the signed source indexes of Debian's suites. apt keeps this machine's mirror and proxy, but has its own
# lists and runs none of the machine's hooks.
update_source_indexes() {
  local folder=$engine_cache/apt sources suite
  mkdir -p "$folder"/{lists/partial,sources.list.d}
  cat >"$folder/apt.conf" <<END
Dir::Etc::SourceList "$folder/sources.list";
Dir::Etc::SourceParts "$folder/sources.list.d";
Dir::State::Lists "$folder/lists";
Dir::Cache "$folder";
APT::Sandbox::User "$(id -un)";
APT::Get::AllowUnauthenticated "false";
Acquire::AllowInsecureRepositories "false";
#clear APT::Update;
#clear APT::Default-Release;
END
  for suite in trixie forky sid experimental; do
    sources=$(debian_sources $suite)
    # Only a released suite has security updates.
    [ $suite = trixie ] || sources=${sources%%$'\n'*}
    echo "${sources:-deb http://deb.debian.org/debian $suite main}"
  done | sed 's,^deb ,deb-src [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] ,' >"$folder/sources.list"
  logged apt-get --config-file "$folder/apt.conf" update --error-on=any ||
    say "Warning: some of Debian's indexes could not be updated, so a newer libtorrent may be missed"
}

# Downloads the newest 2.0 source package that the mirror has, and sets $libtorrent_version to its Debian version.
# apt checks the files, also the cached ones, against the signed index.
download_libtorrent() {
  local apt=(--config-file "$engine_cache/apt/apt.conf") versions
  update_source_indexes
  versions=$(apt-cache "${apt[@]}" madison libtorrent-rasterbar | awk '$3 ~ /^2\.0\./ { print $3 }' |
    sort --version-sort --reverse --unique | xargs)
  for libtorrent_version in $versions; do
    [[ -z ${LIBTORRENT_VERSION:-} || $libtorrent_version- == "$LIBTORRENT_VERSION"-* ]] || continue
    dpkg --compare-versions "$libtorrent_version" ge $oldest_libtorrent || continue
    logged env --chdir "$engine_cache" apt-get "${apt[@]}" source --download-only \
      "libtorrent-rasterbar=$libtorrent_version" && return
    say "Warning: Debian lists libtorrent $libtorrent_version, but its source could not be downloaded"
  done
  fail "cannot download the source of libtorrent ${LIBTORRENT_VERSION:-2.0}; Debian lists: ${versions:-none}." \
    "Check that 'sudo apt-get update' works, and that LIBTORRENT_VERSION is unset or one of those"
}

# Unpacks and patches the source into $libtorrent_source. Unchanged files keep their times, and are not compiled again.
unpack_libtorrent() {
  local fresh=$engine_cache/unpacked patch=$root/deploy/libtorrent-${libtorrent_version%%[-+]*}.patch
  libtorrent_source=$engine_cache/$libtorrent_version/source
  rm -rf "$fresh"
  logged dpkg-source --no-copy --extract "$engine_cache/libtorrent-rasterbar_$libtorrent_version.dsc" "$fresh"
  [ ! -f "$patch" ] || logged patch --directory "$fresh" --strip 1 --fuzz 0 --force --input "$patch" ||
    fail "$patch does not apply to libtorrent $libtorrent_version: remove the parts that Debian has fixed"
  cp "$root/deploy/libtorrent.cmake" "$fresh/weightswarm.cmake"
  mkdir -p "$libtorrent_source"
  rsync --recursive --links --checksum --delete "$fresh/" "$libtorrent_source"
  rm -rf "$fresh"
}

# build_with_cmake SOURCE FOLDER OPTION...
build_with_cmake() {
  local options=(-DCMAKE_BUILD_TYPE=Release "${@:3}")
  [ -z "$sysroot" ] || options+=(--toolchain "$cross/toolchain.cmake")
  logged cmake -S "$1" -B "$2" "${options[@]}" -DCMAKE_SHARED_LINKER_FLAGS=-Wl,-z,relro,-z,now \
    -DCMAKE_CXX_FLAGS_RELEASE="-O2 -DNDEBUG -D_FORTIFY_SOURCE=2 -fstack-protector-strong -fstack-clash-protection" \
    -DCMAKE_CXX_FLAGS="\"-ffile-prefix-map=$engine_cache=.\"" &&
    logged cmake --build "$2" --parallel "${CMAKE_BUILD_PARALLEL_LEVEL:-$(nproc)}" && return
  fail "cannot compile $1: see $engine_cache/log. LIBTORRENT_VERSION=$oldest_libtorrent selects the tested libtorrent"
}

# make_engine FOLDER: puts both libraries into the folder of a built program. Debian's newer binaries cannot be used,
# because they need a newer glibc than Debian 12 has.
make_engine() {
  local toolchain folder shim
  [ -f "$1/libweightswarm_torrent.so" ] || fail "$1 has no built program: name a folder such as $published"
  mkdir -p "$engine_cache"
  exec 9>"$engine_cache/lock"
  flock 9
  download_libtorrent
  unpack_libtorrent
  # Upgraded packages have old file times, so make would not notice them.
  toolchain=$({ "$machine-linux-gnu-g++" --version; sha256sum "$sysroot/usr/include/boost/version.hpp"; } | sha256sum)
  folder=$engine_cache/$libtorrent_version/$architecture-${toolchain:0:8}
  shim=$root/out/engine/$libtorrent_version-${folder##*/}
  [ -d "$folder/installed" ] ||
    say "Compiling libtorrent $libtorrent_version for $architecture. This is slow, so it is kept in $engine_cache"
  build_with_cmake "$libtorrent_source" "$folder" -DCMAKE_CXX_STANDARD=17 -Dlogging=OFF \
    -DCMAKE_PROJECT_INCLUDE="$libtorrent_source/weightswarm.cmake" -DCMAKE_INSTALL_PREFIX="$folder/installed" \
    -DCMAKE_INSTALL_LIBDIR=lib
  logged cmake --install "$folder" --strip
  build_with_cmake "$root/src/WeightSwarm.Torrent/native" "$shim" -DCMAKE_BUILD_WITH_INSTALL_RPATH=ON \
    -DCMAKE_INSTALL_RPATH=\$ORIGIN -DLibtorrentRasterbar_DIR="$folder/installed/lib/cmake/LibtorrentRasterbar"
  install --mode=0644 "$folder/installed/lib/libtorrent-rasterbar.so.2.0" "$shim/libweightswarm_torrent.so" "$1/"
  exec 9>&-
  say "Bundled libtorrent $libtorrent_version"
}
