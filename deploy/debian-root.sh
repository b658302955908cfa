# Root file systems made of Debian packages, for cross-compiling, the image and the tests. Source it after common.sh.
# shellcheck shell=bash

# The codename of this machine's Debian release, such as bookworm.
host_release() {
  grep --quiet --line-regexp 'ID=debian' /etc/os-release || fail "this needs Debian, and /etc/os-release names another"
  sed -n 's/^VERSION_CODENAME=//p' /etc/os-release
}

# debian_sources RELEASE: apt sources for that release and its security updates, on the mirrors that this machine uses.
# Prints nothing if apt has no package lists; mmdebstrap then uses Debian's own mirrors.
debian_sources() {
  local label
  for label in Debian Debian-Security; do
    apt-get indextargets --format "deb \$(REPO_URI) $1${label#Debian} main" "Label: $label" |
      sed -n '1 { s/-Security main$/-security main/; p }'
  done
}

# bootstrap_debian RELEASE TARGET OPTION...: runs mmdebstrap, and shows its output only if it fails.
bootstrap_debian() {
  local release=$1 target=$2 sources log; shift 2
  mapfile -t sources < <(debian_sources "$release")
  log=$(mmdebstrap "$@" "$release" "$target" "${sources[@]}" 2>&1 </dev/null) ||
    { tail -n 20 <<<"$log" >&2; fail "mmdebstrap could not download Debian $release"; }
}

# extract_debian FOLDER ARCHITECTURE PACKAGE...: unpacks packages of this machine's release and their dependencies into
# a new folder. No package's scripts run, so it works for any architecture and needs no root.
extract_debian() {
  local folder=$1 architecture=$2 release; shift 2
  release=$(host_release)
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
