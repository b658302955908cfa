# Finds and installs missing programs and libraries, for deploy/packages. Source it after common.sh.
# shellcheck shell=bash

# Each program, header or set of data whose package has another name, with that name for apt, dnf and pacman.
declare -A package_names=(
  [g++]='g++ gcc-c++ gcc'
  [python3]='python3 python3 python'
  [awk]='mawk gawk gawk'
  [find]='findutils findutils findutils'
  [diff]='diffutils diffutils diffutils'
  [setsid]='util-linux util-linux util-linux'
  [certificates]='ca-certificates ca-certificates ca-certificates'
  [zoneinfo]='tzdata tzdata tzdata'
  [xz]='xz-utils xz xz'
  [readelf]='binutils binutils binutils'
  [zlib.h]='zlib1g-dev zlib-devel zlib'
  [boost/version.hpp]='libboost-dev boost-devel boost'
  [openssl/ssl.h]='libssl-dev openssl-devel openssl'
  [libtorrent/version.hpp]='libtorrent-rasterbar-dev rb_libtorrent-devel libtorrent-rasterbar'
)

# is_installed NAME: whether a program is on PATH, the compiler finds a header, or .NET finds the data.
is_installed() {
  case "$1" in
    *.h | *.hpp) printf '#if !__has_include(<%s>)\n#error\n#endif\n' "$1" | g++ -E -x c++ - ;;
    certificates) [ -f "${SSL_CERT_FILE:-}" ] || compgen -G "${SSL_CERT_DIR:-/etc/ssl/certs}/*" ;;
    zoneinfo) [ -d "${TZDIR:-/usr/share/zoneinfo}/Europe" ] ;;
    *) command -v "$1" ;;
  esac >/dev/null 2>&1
}

# need NAME...: makes sure that these programs and headers are installed, however they got here.
need() {
  local name names missing=() apt=() dnf=() pacman=()
  for name; do
    if is_installed "$name" || [[ " ${missing[*]} " == *" $name "* ]]; then continue; fi
    read -ra names <<<"${package_names[$name]:-$name $name $name}"
    missing+=("$name") apt+=("${names[0]}") dnf+=("${names[1]}") pacman+=("${names[2]}")
  done
  [ ${#missing[@]} -gt 0 ] || return 0
  local with_dnf="sudo dnf install ${dnf[*]}" with_pacman="sudo pacman -S --needed ${pacman[*]}"
  if is_installed apt-get; then install_with_apt "${apt[@]}"
  elif is_installed dnf; then fail "cannot find ${missing[*]}: run '$with_dnf' (RHEL needs EPEL)"
  elif is_installed pacman; then fail "cannot find ${missing[*]}: run '$with_pacman'"
  else fail "cannot find ${missing[*]}: run your distribution's equivalent of '$with_dnf' or '$with_pacman'"
  fi
}

# need_debian_packages PACKAGE...
need_debian_packages() {
  local package missing=()
  is_installed dpkg-query || fail "this needs Debian or a derivative, for the packages $*"
  for package; do
    [[ " ${missing[*]} " != *" $package "* ]] || continue
    [ "$(dpkg-query --show --showformat="\${db:Status-Status}" "$package" 2>/dev/null)" = installed ] ||
      missing+=("$package")
  done
  [ ${#missing[@]} -eq 0 ] || install_with_apt "${missing[@]}"
}

# install_with_apt PACKAGE...
install_with_apt() {
  local package
  local remedy="as root, run 'apt-get update; apt-get install --no-install-recommends $*'"
  # Asks for sudo's password before the output is hidden.
  (as_root true) 2>/dev/null || fail "cannot become root to install packages: $remedy"
  for package; do
    [[ $package == nginx || $package == prometheus || $package == miniupnpd ]] || continue
    say "Masking $package.service, which would open a port; to undo this: sudo systemctl unmask $package"
    as_root mkdir -p /etc/systemd/system
    as_root ln -sfn /dev/null "/etc/systemd/system/$package.service"
  done
  with_progress "Installing $*" run_apt "$@" || fail "apt-get failed: $remedy"
}

# run_apt PACKAGE...: shows apt's output only if it fails.
run_apt() {
  local log code=0 options=() downloads=''
  # Root without capabilities can neither become apt's download user nor enter that user's folders.
  if [ "$(id -u)" -eq 0 ] && ! setpriv --reuid=_apt --clear-groups true 2>/dev/null; then
    downloads=$(mktemp -d)
    mkdir -p "$downloads"/{lists,archives}/partial
    options=(-o APT::Sandbox::User=root -o "Dir::State::Lists=$downloads/lists" -o "Dir::Cache=$downloads")
  fi
  # One broken repository fails the update, although the others may have the packages.
  log=$(as_root apt-get update "${options[@]}" 2>&1) ||
    say "apt-get update failed; trying to install anyway:"$'\n'"$(tail -n 5 <<<"$log")"
  log=$(as_root env DEBIAN_FRONTEND=noninteractive \
    apt-get install "${options[@]}" -y --no-install-recommends "$@" 2>&1) || code=$?
  [ -z "$downloads" ] || rm -rf "$downloads"
  [ $code -eq 0 ] || tail -n 30 <<<"$log" >&2
  return $code
}
