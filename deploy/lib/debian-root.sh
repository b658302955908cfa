# Root file systems made of Debian packages, for the image and the tests. Source it after common.sh.
# shellcheck shell=bash

# debian_mirror LABEL: prints the URL from which this machine gets Debian or Debian-Security, if it does.
debian_mirror() {
  command -v apt-get >/dev/null || return 0
  apt-get indextargets --format "\$(REPO_URI)" "Label: $1" | sed -n 1p
}

# debian_sources RELEASE: apt sources for that release and its security updates, on the mirrors that this machine uses.
# Prints nothing if it uses none; mmdebstrap then uses Debian's own mirrors.
debian_sources() {
  # Debian 11 is only for tests. Mirrors no longer have all of its updates, and will drop it for the archive.
  if [ "$1" = bullseye ]; then
    local mirror
    mirror=$(debian_mirror Debian)
    curl --fail --silent --location --head --retry 3 --output /dev/null "${mirror}dists/$1/Release" ||
      mirror=http://archive.debian.org/debian/
    echo "deb $mirror $1 main"
    return
  fi
  debian_mirror Debian | sed "s/.*/deb & $1 main/"
  debian_mirror Debian-Security | sed "s/.*/deb & $1-security main/"
}

# bootstrap_debian RELEASE TARGET OPTION...: runs mmdebstrap, and shows its output only if it fails.
bootstrap_debian() {
  local release=$1 target=$2 sources log; shift 2
  mapfile -t sources < <(debian_sources "$release")
  log=$(mmdebstrap "$@" "$release" "$target" "${sources[@]}" 2>&1 </dev/null) ||
    { tail -n 20 <<<"$log" >&2; fail "mmdebstrap could not set up Debian $release"; }
}

# extract_debian RELEASE FOLDER ARCHITECTURE PACKAGE...: unpacks packages and their dependencies into a new folder. No
# package's scripts run, so it works for any architecture and needs no root.
extract_debian() {
  local release=$1 folder=$2 architecture=$3; shift 3
  rm -rf "$folder"
  mkdir -p "$folder"
  # Through an archive, so that the files belong to the caller.
  bootstrap_debian "$release" "$folder.tar" --variant=extract --arch="$architecture" --include="$*"
  tar --extract --file "$folder.tar" --directory "$folder" --preserve-permissions --exclude='./dev/*'
  rm "$folder.tar"
}

# make_links_relative FOLDER: for a root that is used without chroot, where absolute links lead to this machine's files.
make_links_relative() {
  local link
  find "$1" -type l -lname '/*' | while read -r link; do ln -sfnr "$1$(readlink "$link")" "$link"; done
}
