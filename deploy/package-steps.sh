# The packages of deploy/build. Source it; needs common.sh and publish.
# shellcheck shell=bash disable=SC2154

out=$root/out

# The version of Directory.Build.props, and the time of a commit that is no release: the newer one is an upgrade.
read_version() {
  version=$(sed -n 's/.*<Version>\(.*\)<.*/\1/p' "$root/Directory.Build.props")
  [ -n "$version" ] || fail "Directory.Build.props names no version"
  # The same commit gives the same package.
  SOURCE_DATE_EPOCH=$(git -C "$root" show --no-patch --format=%ct 2>/dev/null) || return 0
  export SOURCE_DATE_EPOCH
  git -C "$root" describe --exact-match --match "v$version" >/dev/null 2>&1 ||
    version+=+$(date --utc --date="@$SOURCE_DATE_EPOCH" +%Y%m%d%H%M%S)
}

# A copy of the program in $program, to which a package may add.
stage_program() {
  read_version
  publish
  program=$out/staged
  rm -rf "$program"
  cp --recursive "$published" "$program"
}

# write_docs FOLDER: whose work this is, under which terms, and the rules for Prometheus.
write_docs() {
  local dotnet
  dotnet=$(dirname "$(realpath "$(command -v dotnet)")")
  install -D --mode=0644 "$root/LICENSE" "$1/copyright"
  install --mode=0644 "$root/deploy/alerts.yml" "$1/"
  install -D --mode=0644 "$dotnet/ThirdPartyNotices.txt" "$1/dotnet-notices.txt"
}

make_deb() {
  stage_program
  local tree=$out/deb share=$out/deb/usr/share architecture shell file
  architecture=$(dpkg --print-architecture)
  rm -rf "$tree"
  mkdir -p "$tree"/usr/{bin,lib/systemd/system,share/man/man1} "$tree/DEBIAN"
  cp --recursive "$program" "$tree/usr/lib/weightswarm"
  ln -s ../lib/weightswarm/weightswarm "$tree/usr/bin/weightswarm"
  install --mode=0644 "$root/deploy/weightswarm.service" "$tree/usr/lib/systemd/system/"
  write_docs "$share/doc/weightswarm"
  "$program/weightswarm" manual | gzip -n9 >"$share/man/man1/weightswarm.1.gz"
  for file in bash:bash-completion/completions/weightswarm zsh:zsh/vendor-completions/_weightswarm \
    fish:fish/vendor_completions.d/weightswarm.fish; do
    shell=${file%%:*} file=$share/${file#*:}
    mkdir -p "$(dirname "$file")"
    "$program/weightswarm" completion "$shell" >"$file"
  done
  chmod --recursive u=rwX,go=rX "$tree"

  install --mode=0755 "$root"/deploy/debian/{postinst,prerm,postrm} "$tree/DEBIAN/"
  sed "s/@version@/$version/; s/@architecture@/$architecture/; s/@libraries@/$(libraries)/
    s/@size@/$(du --summarize --apparent-size --block-size=1024 "$tree/usr" | cut -f 1)/" \
    "$root/deploy/debian/control" >"$tree/DEBIAN/control"
  deb=$out/weightswarm_${version}_$architecture.deb
  dpkg-deb --root-owner-group -Zxz --build "$tree" "$deb" >/dev/null
  rm -rf "$tree"
  say "Built $deb: install it with 'sudo apt install $deb'"
}

# The Debian packages that the program's libraries come from, with the versions that they were built against.
libraries() {
  local scratch
  scratch=$(mktemp --directory)
  mkdir "$scratch/debian"
  printf 'Source: weightswarm\n\nPackage: weightswarm\nArchitecture: any\n' >"$scratch/debian/control"
  (cd "$scratch" && dpkg-shlibdeps --ignore-missing-info -l"$program" -O \
    "$program"/{weightswarm,lib*.so} 2>/dev/null) | sed 's/^shlibs:Depends=//'
  rm -r "$scratch"
}

make_tar() {
  stage_program
  local name library
  name=weightswarm-$version-$(uname -m)
  # Other distributions have another version of libtorrent, or none.
  library=$(ldd "$program/libweightswarm_torrent.so" | awk '$1 ~ /^libtorrent-rasterbar/ { print $3 }')
  cp --dereference "$library" "$program/"
  write_docs "$program"
  cat "/usr/share/doc/$(dpkg-query --search "$(realpath "$library")" | cut -d : -f 1)/copyright" \
    >"$program/libtorrent-copyright.txt"
  tar --create --gzip --file "$out/$name.tar.gz" --directory "$out" --transform "s,^staged,$name," --sort=name \
    --owner=0 --group=0 --numeric-owner --mode=u=rwX,go=rX --mtime="@${SOURCE_DATE_EPOCH:-0}" staged
  say "Built $out/$name.tar.gz: unpack it, and install it with 'sudo ./$name/weightswarm service install'"
}

make_apt() {
  local folder key=$2
  gpg --list-secret-keys -- "$key" >/dev/null 2>&1 ||
    fail "gpg has no secret key '$key': 'gpg --list-secret-keys' names yours, 'gpg --quick-generate-key NAME' makes one"
  mkdir -p "$1"
  folder=$(realpath "$1")
  if [ $# -eq 3 ]; then cp "$3" "$folder/"
  else
    make_deb
    cp "$deb" "$folder/"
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
  say "Built the repository in $folder: let a web server hand it out, and follow docs/guides/install.md on each machine"
}
