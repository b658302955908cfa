# The packages of deploy/build. Source it after the other files of that script.
# shellcheck shell=bash disable=SC2154

out=$root/out

# Sets $version from Directory.Build.props. An untagged commit appends its time, so that a later one is an upgrade.
read_version() {
  version=$(sed -n 's/.*<Version>\(.*\)<.*/\1/p' "$root/Directory.Build.props")
  [ -n "$version" ] || fail "Directory.Build.props names no version"
  # The same commit gives the same package.
  SOURCE_DATE_EPOCH=$(git -C "$root" show --no-patch --format=%ct 2>/dev/null) || return 0
  export SOURCE_DATE_EPOCH
  git -C "$root" describe --tags --exact-match --match "v$version" >/dev/null 2>&1 ||
    version+=+$(date --utc --date="@$SOURCE_DATE_EPOCH" +%Y%m%d%H%M%S)
}

# Copies the program to $program and adds libtorrent. The system's own cannot be used: Debian 12's lacks security fixes,
# and Debian 13's has the same soname, but was built with another Boost, whose types have other sizes.
stage_program() {
  read_version
  need_dotnet
  "$root/deploy/packages" --package
  [ "$build" = no ] || compile_with_engine
  [ -x "$published/weightswarm" ] || fail "$published/weightswarm is missing: run this without --no-build"
  scratch=$(mktemp --directory "$out/staged.XXXXXX")
  trap 'rm -rf "$scratch"' EXIT
  program=$scratch/program
  cp --recursive --dereference "$published" "$program"
  make_engine "$program"
  chmod a-x "$program"/lib*.so*
  "${tools}strip" --strip-unneeded "$program/libe_sqlite3.so"
  chmod --recursive u=rwX,go=rX "$program"
}

# Prints .NET's licence and notices. Not every SDK has them, but the runtime packages do.
print_dotnet_notices() {
  local packages name folder
  folder=$(dirname "$(realpath "$(command -v dotnet)")")
  if cat "$folder"/{LICENSE,ThirdPartyNotices}.txt 2>/dev/null; then return; fi
  packages=$(dotnet nuget locals global-packages --list | sed 's/^[^/]*//')
  for name in microsoft.{netcore,aspnetcore}.app.runtime."linux-${architecture/amd/x}"; do
    folder=$(printf '%s\n' "$packages/$name"/* | sort --version-sort | tail -n 1)
    cat "$folder"/LICENSE.* "$folder"/THIRD-PARTY-NOTICES.*
  done
}

# write_docs FOLDER: the licences of the program and of what it bundles, and the rules for Prometheus.
write_docs() {
  install -D --mode=0644 "$root/LICENSE" "$1/copyright"
  install --mode=0644 "$root/deploy/alerts.yml" "$1/"
  print_dotnet_notices >"$1/dotnet-notices.txt"
  cat "$root/deploy/library-notices.txt" /usr/share/common-licenses/Apache-2.0 >"$1/library-notices.txt"
  if is_portable; then
    cat "$root/deploy/toolchain-notices.txt" "$toolchain/share/licenses/libstdc++/RUNTIME.LIBRARY.EXCEPTION" \
      /usr/share/common-licenses/GPL-3 >>"$1/library-notices.txt"
  fi
  printf '%s\n' "libtorrent $libtorrent_version, built from Debian's source package libtorrent-rasterbar." \
    "The changes are the patches in deploy/engine of WeightSwarm's source." '' |
    cat - "$libtorrent_source"/{LICENSE,deps/try_signal/LICENSE} >"$1/libtorrent-copyright.txt"
}

# install_manual FOLDER: copies the user's pages in the repository's layout, which their links rely on. A link to any
# other file becomes text that names it.
install_manual() (
  local folder page link target
  mkdir -p "$1"
  folder=$(realpath "$1")
  cd "$root" || exit
  cp --recursive --parents --no-preserve=mode README.md LICENSE docs/*.md docs/{reference,images} \
    deploy/{compose.yaml,alerts.yml} protos/json.md "$folder/"
  cd "$folder" || exit
  rm docs/contributing.md
  shopt -s globstar
  for page in **/*.md; do
    while read -r link; do
      [ ! -e "$(dirname "$page")/$link" ] || continue
      target=$(realpath --canonicalize-missing --relative-to=. "$(dirname "$page")/$link")
      sed --in-place --null-data --regexp-extended \
        "s|\[([^][]*)\]\(${link//./\\.}(#[^)]*)?\)|\1 (\`$target\` in the source)|g" "$page"
    done < <(grep --only-matching --perl-regexp '\]\(\K[\w./-]+(?=[#)])' "$page" | sort --unique)
  done
)

# install_program TREE: puts the program, its command, its manual and its licences into a root file system.
install_program() {
  mkdir -p "$1"/usr/{bin,lib}
  cp --recursive "$program" "$1/usr/lib/weightswarm"
  # That system has its own OpenSSL 3, with security updates.
  rm -f "$1"/usr/lib/weightswarm/lib{ssl,crypto}.so.3
  ln -s ../lib/weightswarm/weightswarm "$1/usr/bin/weightswarm"
  write_docs "$1/usr/share/doc/weightswarm"
  install_manual "$1/usr/share/doc/weightswarm"
}

make_deb() {
  if is_cross_build; then "$root/deploy/packages" --arm64; fi
  stage_program
  local tree=$scratch/deb share=$scratch/deb/usr/share shell file libraries
  # Debian requires an address. The project has none, so the default uses the reserved domain .invalid.
  local maintainer="The WeightSwarm contributors <${DEBEMAIL:-maintainers@weightswarm.invalid}>"
  [[ ${DEBEMAIL:-} != *'<'* ]] || maintainer=$DEBEMAIL
  install_program "$tree"
  install -D --mode=0644 "$root/deploy/weightswarm.service" "$tree/usr/lib/systemd/system/weightswarm.service"
  write_changelog "$share/doc/weightswarm" "$maintainer"
  mkdir -p "$share/man/man1" "$tree/DEBIAN"
  run_program manual | gzip -n9 >"$share/man/man1/weightswarm.1.gz"
  for file in bash:bash-completion/completions/weightswarm zsh:zsh/vendor-completions/_weightswarm \
    fish:fish/vendor_completions.d/weightswarm.fish; do
    shell=${file%%:*} file=$share/${file#*:}
    mkdir -p "$(dirname "$file")"
    run_program completion "$shell" >"$file"
  done
  libraries=$(list_libraries)
  (cd "$tree" && find ./* -path ./DEBIAN -prune -o -type f -printf '%p\0' | cut -z -c 3- | LC_ALL=C sort -z |
    xargs -0 md5sum >DEBIAN/md5sums)
  sed "s/@version@/$version/; s/@architecture@/$architecture/; s/@libraries@/$libraries/
    s/@maintainer@/${maintainer//[\/&\\]/\\&}/
    s/@size@/$(du --summarize --apparent-size --block-size=1024 "$tree/usr" | cut -f 1)/" \
    "$root/deploy/debian/control" >"$tree/DEBIAN/control"
  cp "$root"/deploy/debian/{postinst,prerm,postrm} "$tree/DEBIAN/"
  chmod --recursive u=rwX,go=rX "$tree"
  chmod 0755 "$tree"/DEBIAN/{postinst,prerm,postrm}
  result=$out/weightswarm_${version}_$architecture.deb
  dpkg-deb --root-owner-group -Zxz --build "$tree" "$result" >/dev/null
  report "install it with 'sudo apt install $result'"
}

# write_changelog FOLDER MAINTAINER: the release notes, and a Debian changelog that refers to them.
write_changelog() {
  gzip -n9 <"$root/docs/CHANGELOG.md" >"$1/NEWS.gz"
  printf 'weightswarm (%s) unstable; urgency=medium\n\n  * See NEWS.gz in this folder.\n\n -- %s  %s\n' \
    "$version" "$2" "$(date --utc --rfc-email --date="@${SOURCE_DATE_EPOCH:-$EPOCHSECONDS}")" |
    gzip -n9 >"$1/changelog.gz"
}

# The Debian packages with the libraries that the program loads. dpkg-shlibdeps knows only this machine's architecture.
list_libraries() {
  local files=("$program"/weightswarm "$program"/lib*.so*) library runtime=''
  for library in $(readelf --dynamic "${files[@]}" | sed -n 's/.*(NEEDED).*\[\(.*\)\]/\1/p'); do
    case "$library" in
      ld-linux-* | lib[cm].so.6 | libdl.so.2 | libpthread.so.0 | librt.so.1 | libgcc_s.so.1 | libstdc++.so.6) ;;
      libssl.so.3 | libcrypto.so.3 | libz.so.1) ;;
      *) [ -e "$program/$library" ] || fail "the program needs $library: add its package to list_libraries" ;;
    esac
  done
  is_portable || runtime="libgcc-s1, libstdc++6 (>= $(g++ -dumpversion)), "
  echo "libc6 (>= $(list_versions GLIBC "${files[@]}" | tail -n 1)), libssl3 (>= 3.0.0), ${runtime}zlib1g"
}

make_tar() {
  need_micromamba "the archive"
  stage_program
  check_portable "$program"
  local name=weightswarm-$version-$machine
  write_docs "$program"
  install_manual "$program/manual"
  result=$out/$name.tar.gz
  tar --create --gzip --file "$result" --directory "$scratch" --transform "s,^program,$name," --sort=name \
    --owner=0 --group=0 --numeric-owner --mode=u=rwX,go=rX --mtime="@${SOURCE_DATE_EPOCH:-0}" program
  report "unpack it, and install it with 'sudo ./$name/weightswarm service install'"
}

make_image() {
  local release=''
  # A build with the system's compiler needs the libraries of that system.
  if grep --quiet --line-regexp 'ID=debian' /etc/os-release; then
    release=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
  else need_micromamba "an image that is not built on Debian"
  fi
  "$root/deploy/packages" --image
  stage_program
  [ -n "$release" ] || check_portable "$program"
  local name=localhost/weightswarm tag=${version/+/-} base=$scratch/image/base added=$scratch/image/weightswarm
  # Use separate storage, so that the build leaves nothing in the caller's. podman limits the length of the runroot.
  runroot=$(mktemp --directory)
  trap 'rm -rf "$runroot"; chmod --recursive u+w "$scratch"; rm -rf "$scratch"' EXIT
  local podman=(podman --root "$scratch/storage" --runroot "$runroot" --tmpdir "$runroot/tmp" --storage-driver vfs
    --cgroup-manager cgroupfs --events-backend none)
  umask 022
  say "Downloading Debian's libraries for the image"
  extract_debian "${release:-bookworm}" "$base" "$architecture" \
    libssl3 libstdc++6 zlib1g ca-certificates tzdata git dash coreutils util-linux
  # Stand in for the packages' maintainer scripts, which did not run.
  cat "$base"/usr/share/ca-certificates/mozilla/*.crt >"$base/etc/ssl/certs/ca-certificates.crt"
  printf '%s\n' root:x:0:0::/:/bin/sh weightswarm:x:1000:1000::/state:/bin/sh >"$base/etc/passwd"
  printf '%s\n' root:x:0: weightswarm:x:1000: >"$base/etc/group"
  # git depends on perl only for commands that the daemon does not run.
  rm -rf "$base"/usr/share/{man,info,locale,perl*} "$base"/usr/lib/*/{perl*,libperl*,gconv} "$base"/usr/bin/perl* \
    "$base"/var/{cache,lib}/apt "$base"/etc/{apt,hostname,resolv.conf}
  find "$base/usr/share/doc" -type f ! -name copyright -delete
  find "$base" -type f -perm /6000 -exec chmod ug-s {} +
  # A new named volume inherits this mode, so the container can run with any user id.
  install --directory --mode=0777 "$base"/{state,data}
  install_program "$added"
  install --mode=0755 "$root/deploy/entrypoint" "$added/usr/bin/weightswarm"

  result=$out/weightswarm-$version-$architecture.image.tar
  "${podman[@]}" build --quiet --file "$root/deploy/Containerfile" --arch "$architecture" --format docker --pull-never \
    --layers=false --network none --label "org.opencontainers.image.version=$version" \
    --tag "$name:$tag" --tag "$name:latest" "$scratch/image" >/dev/null
  rm -f "$result"
  # Docker's format, because an OCI archive has no health check.
  "${podman[@]}" save --quiet --format docker-archive --output "$result" "$name:latest" "$name:$tag"
  report "load it with 'docker load --input $result', and follow docs/install.md"
}

# The folder appears only when it is complete.
make_release() {
  local folder=$out/release target form file options
  need_micromamba "a release"
  [ "$host_architecture" = amd64 ] || fail "a release has both architectures: build it on an amd64 machine"
  read_version
  rm -rf "$folder" "$folder.new"
  mkdir -p "$folder.new"
  for target in amd64 arm64; do
    for form in tar deb image; do
      options=(--arch "$target")
      if [ "$build" = no ] || [ $form != tar ]; then options+=(--no-build); fi
      file=$("$root/deploy/build" "${options[@]}" $form)
      [[ $file == *[-_]"$version"[-_]* ]] || fail "the commit changed during the release: run this again"
      mv "$file" "$folder.new/"
    done
  done
  cp "$root/deploy/compose.yaml" "$folder.new/"
  (cd "$folder.new" && sha256sum compose.yaml weightswarm* >SHA256SUMS)
  mv "$folder.new" "$folder"
  result=$folder
  report "publish all of its files"
}

# report ADVICE: announces the file $result, and prints its path for scripts.
report() {
  say "Built $result: $1"
  [ -t 1 ] || echo "$result"
}

make_apt() {
  local folder key=$2
  "$root/deploy/packages" --package
  gpg --list-secret-keys -- "$key" >/dev/null 2>&1 ||
    fail "gpg has no secret key '$key': 'gpg --list-secret-keys' names yours, 'gpg --quick-generate-key NAME' makes one"
  mkdir -p "$1" "$out"
  folder=$(realpath "$1")
  if [ $# -eq 3 ]; then cp "$3" "$folder/"
  else
    make_deb >/dev/null
    cp "$result" "$folder/"
  fi
  (
    cd "$folder" || exit
    apt-ftparchive packages . >Packages
    gzip --keep --force -n9 Packages
    apt-ftparchive -o APT::FTPArchive::Release::Origin=WeightSwarm -o APT::FTPArchive::Release::Label=WeightSwarm \
      release . >"$out/Release"
    gpg --batch --yes --local-user "$key" --clear-sign --output InRelease "$out/Release"
    gpg --batch --yes --armor --export "$key" >weightswarm.asc
    rm "$out/Release"
  )
  say "Built the repository in $folder: let a web server hand it out, and follow docs/install.md on each machine"
}
