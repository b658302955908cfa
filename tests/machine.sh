# A machine for the tests of the service and its packages: systemd in a container without a network. Nothing of it
# stays. Source it after deploy/common.sh.
# shellcheck shell=bash disable=SC2154

# shellcheck source=deploy/lib/debian-root.sh
. "$root/deploy/lib/debian-root.sh"
# shellcheck source=tests/lib/packages.sh
. "$root/tests/lib/packages.sh"

# start_machine PUBLISHED: boots one that is made of this machine's /usr and a new everything else. In the guest the
# program lies in /opt/weightswarm; /disks/second is a disk that waits to be mounted; and the state folder has a small
# disk of its own.
start_machine() {
  prepare_machine
  make_root
  boot '
    mount --bind /usr root/usr && mount -o remount,bind,ro root/usr && mount --bind local root/usr/local || exit 1
    mount -t tmpfs -o size=300M,mode=755 second second && mount -t tmpfs -o size=60M,mode=755 state state' \
    --bind="$machine/second:/disks/second" --bind="$machine/state:/var/lib/weightswarm" \
    --bind-ro="$1:/opt/weightswarm"
}

# download_debian RELEASE NAME OPTION...: prints the folder of a minimal Debian, made with more options of mmdebstrap.
# It is downloaded once for each name.
download_debian() {
  local release=$1 base=/var/cache/weightswarm-tests/$2
  local -A codenames=([12]=bookworm [13]=trixie)
  if [ ! -d "$base" ]; then
    say "Downloading a bare Debian $release"
    mkdir -p "${base%/*}"
    bootstrap_debian "${codenames[$release]}" "$base.$$" --variant=minbase "${@:3}"
    mv --no-target-directory "$base.$$" "$base" 2>/dev/null || rm -rf --one-file-system "$base.$$"
  fi
  echo "$base"
}

# start_debian PACKAGE...: boots a bare Debian $debian_release (12 unless set) with the .deb files in /opt. Without a
# network, apt can install them, and the packages in the array $debian_downloads.
start_debian() {
  local release=${debian_release:-12} base package
  base=$(download_debian "$release" "debian-$release" --include=systemd-sysv,dbus,login) || exit
  prepare_machine
  cp --archive --reflink=auto "$base" "$machine/root"
  [ $# -eq 0 ] || cp "$@" "$machine/root/opt/"
  cp /etc/resolv.conf "$machine/root/etc/"
  chroot "$machine/root" apt-get --quiet --quiet update
  set -- "${@##*/}"
  for package in "${@/#//opt/}" "${debian_downloads[@]}"; do
    chroot "$machine/root" apt-get --quiet --quiet --yes --download-only --no-install-recommends install "$package" \
      >/dev/null || fail "what $package depends on cannot be downloaded"
  done
  boot :
}

machine_count=0
prepare_machine() {
  machine=$(mktemp -d /var/tmp/weightswarm-service.XXXXXX)
  machine_group=ws-$$-$((++machine_count)) machine_process=
  # A script whose own trap calls stop_machine keeps it.
  [ -n "${stops_machine:-}" ] || trap stop_machine EXIT
}

# boot PREPARATION OPTION...: boots $machine/root with more options of systemd-nspawn. The preparation runs before, as a
# command in $machine, in a mount namespace of its own: there the control groups are pure version 2, whatever this
# machine has, and no mount is left behind. The container ends with 133 when its system reboots.
boot() {
  local preparation=$1; shift
  setsid unshare --mount --propagation private sh -uc '
    machine=$1 group=$2 preparation=$3; shift 3; cd "$machine"
    if [ "$(stat --file-system --format=%T /sys/fs/cgroup)" != cgroup2fs ]; then
      umount --recursive /sys/fs/cgroup && mount -t cgroup2 none /sys/fs/cgroup || exit 1
    fi
    mkdir "/sys/fs/cgroup/$group" && echo $$ >"/sys/fs/cgroup/$group/cgroup.procs" || exit 1
    eval "$preparation" || exit 1
    rc=133; while [ $rc -eq 133 ]; do "$@"; rc=$?; done
    exit $rc' sh "$machine" "$machine_group" "$preparation" \
    systemd-nspawn --quiet --boot --directory="$machine/root" --machine="$machine_group" --private-network \
    --register=no --keep-unit --console=read-only --link-journal=no --resolv-conf=off --timezone=off "$@" \
    systemd.unit=multi-user.target </dev/null >"$machine/console.log" 2>&1 &
  machine_process=$!
  wait_for 60 'systemctl is-system-running' || { cat "$machine/console.log" >&2; fail "the container did not boot"; }
}

# This machine's settings (users, PAM, alternatives) without its services.
make_root() {
  local root=$machine/root
  mkdir -p "$root"/{usr,var,run,tmp,home,mnt,srv,opt,proc,sys,dev,disks} "$machine"/{local,second,state}
  install -d -m 0700 "$root/root"
  chmod 1777 "$root/tmp"
  ln -s usr/bin usr/lib usr/lib64 usr/sbin "$root/"
  cp --archive /etc "$root/"
  rm -rf "$root"/etc/{fstab,cron*,rc?.d,systemd/{system,user,network}}
  mkdir -p "$root"/etc/{systemd/system,default}
  echo guest >"$root/etc/hostname"
  echo '127.0.0.1 localhost guest' >"$root/etc/hosts"
  tr -d - </proc/sys/kernel/random/uuid >"$root/etc/machine-id"
}

# guest COMMAND: runs it as root in the guest. A machine that goes down meanwhile can leave the caller stopped for good,
# hence the limit.
guest() {
  local leader
  leader=$(guest_process) || return 125
  timeout 300 nsenter --target "$leader" --mount --uts --ipc --net --pid --cgroup -- /bin/su --login root --command "$1"
}

# must COMMAND: the step fails with it, and with what the service logged.
must() {
  local output
  output=$(guest "$(strict "$1")" 2>&1) || {
    say "FAILED: $1" "$output"
    guest 'journalctl --boot --no-pager --lines 30 --unit weightswarm' >&2 || true
    exit 1
  }
}

# strict SCRIPT: prints the script so that it fails if any line does. On its own, "set -e" ignores a failure of "! a",
# and of "a" in "a && b". No command may span lines.
strict() { printf 'set -e\n%s\n' "${1//$'\n'/$'\n(exit $?)\n'}"; }

# The process id that the guest's systemd has on this machine.
guest_process() {
  local container leader
  container=$(child "$machine_process") && [ -n "$container" ] || return
  leader=$(child "$container") && [ -n "$leader" ] && echo "$leader"
}

# wait_for SECONDS COMMAND: until the command succeeds in the guest.
wait_for() {
  local _
  for _ in $(seq "$1"); do
    guest "$2" >/dev/null 2>&1 && return
    sleep 1
  done
  say "not within $1 s: $2"
  return 1
}

stop_machine() {
  local _ at
  if [ -n "$machine_process" ]; then
    guest 'systemctl poweroff' >/dev/null 2>&1 || true
    for _ in $(seq 60); do kill -0 "$machine_process" 2>/dev/null || break; sleep 1; done
    if kill -0 "$machine_process" 2>/dev/null; then kill "$(child "$machine_process")"; fi
    wait "$machine_process" || true
  fi
  # The groups lie in the hierarchy of version 2, wherever this machine has it.
  for at in /sys/fs/cgroup /sys/fs/cgroup/unified; do
    if [ -d "$at/$machine_group" ]; then find "$at/$machine_group" -depth -type d -exec rmdir {} + || true; fi
  done
  rmdir "/run/systemd/nspawn/propagate/$machine_group" 2>/dev/null || true
  rm -rf --one-file-system "$machine"
}

child() { ps -o pid= --ppid "$1" | tr -d ' ' | head -n 1; }
