# Hosts with real Docker engines, each in namespaces of its own on a closed network. Source it after transfer.sh.
# shellcheck shell=bash disable=SC2154

declare -A docker_hosts=()

# Installs Debian 13 with Docker and a NAS's other programs, once, and creates the router between the hosts.
prepare_docker() {
  docker_root=$build_cache/docker-host-trixie
  if [ ! -d "$docker_root" ]; then
    rm -rf --one-file-system "$docker_root.new"
    with_progress 'Downloading Docker' bootstrap_debian trixie "$docker_root.new" --variant=apt \
      --include=docker.io,docker-cli,docker-compose,iptables,iproute2,procps,curl,mergerfs,zfs-fuse,ntfy
    mv "$docker_root.new" "$docker_root"
  fi
  create_closed_network
  router=$namespace
  ip netns exec "$router" sh -c 'echo 1 >/proc/sys/net/ipv4/ip_forward'
}

# boot_docker_host ROOT FOLDER: runs in the new namespaces. FOLDER becomes /srv, and holds all that the host writes.
boot_docker_host() {
  local controllers
  mount --make-rprivate /
  mount --bind "$1" "$1"
  cd "$1" || exit
  mount --bind "$2" srv
  mount -t proc proc proc
  mount -t sysfs sys sys
  for folder in run tmp mnt var/lib/zfs; do mkdir -p $folder && mount -t tmpfs scratch $folder; done
  mount -t devpts -o newinstance,ptmxmode=666 pts dev/pts
  [ -e dev/fuse ] || mknod -m 666 dev/fuse c 10 229
  if [ -e /sys/fs/cgroup/cgroup.controllers ]; then mount -t cgroup2 cgroup sys/fs/cgroup
  else
    mount -t tmpfs cgroup sys/fs/cgroup
    while IFS=: read -r _ controllers _; do
      [[ $controllers != @(|name=*) ]] || continue
      mkdir "sys/fs/cgroup/$controllers"
      mount -t cgroup -o "$controllers" cgroup "sys/fs/cgroup/$controllers"
    done </proc/self/cgroup
  fi
  mkdir -p old
  pivot_root . old
  cd /
  hash -r
  umount --lazy /old
  mount --make-rshared /
  dockerd --host unix:///run/test.sock --data-root /srv/docker --default-ulimit nofile=4096 || true
  rmdir /sys/fs/cgroup/{,*/}docker 2>/dev/null
}

# start_docker_host NAME SUBNET: starts a host with the address SUBNET.2 in $network.
start_docker_host() {
  create_closed_network
  ip -n "$router" link add "$1" up type veth peer name wan netns "$namespace"
  ip -n "$router" address add "$2.1/24" dev "$1"
  nsenter --net="$network" sh -ec "ip address add $2.2/24 dev wan; ip link set wan up; ip route add default via $2.1"
  mkdir "$scratch/$1"
  env -i PATH=/usr/sbin:/usr/bin nsenter --net="$network" unshare --mount --pid --uts --ipc --cgroup --kill-child \
    bash -O extglob -ec "$(declare -f boot_docker_host); boot_docker_host \"\$@\"" bash "$docker_root" "$scratch/$1" \
    >"$scratch/$1.log" 2>&1 &
  docker_hosts[$1]=$!
  eventually 120 grep 'API listen' "$scratch/$1.log"
}

# on HOST COMMAND: runs a shell command in that host's /srv.
on() {
  env -i PATH=/usr/sbin:/usr/bin HOME=/tmp DOCKER_HOST=unix:///run/test.sock \
    nsenter --target "$(pgrep --parent "${docker_hosts[$1]}")" --mount --pid --uts --ipc --cgroup --net --root \
    sh -ec "cd /srv; $2"
}

# clean_up_docker STATUS: for the EXIT trap. A host's other processes end with its engine.
clean_up_docker() {
  local name
  for name in "${!docker_hosts[@]}"; do
    [ "$1" -eq 0 ] || on "$name" 'docker logs --tail 20 weightswarm' >&2 || tail "$scratch/$name.log" >&2
    on "$name" 'docker rm --force weightswarm >/dev/null 2>&1; pkill --pidfile /run/docker.pid' ||
      kill -9 "${docker_hosts[$name]}" || true
    wait "${docker_hosts[$name]}" || true
  done
}
