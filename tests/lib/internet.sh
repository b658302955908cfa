# Several bare Debian machines in a closed network, in which the addresses only look public.
# Source it after machine.sh and transfer.sh, once $scratch exists.
# shellcheck shell=bash disable=SC2154,SC2034

declare -A folders=() groups=() processes=()
dht_process='' stops_machine=yes

select_machine() { machine=${folders[$1]} machine_group=${groups[$1]} machine_process=${processes[$1]}; }
on() { select_machine "$1"; guest "$2"; }

remove_machine() {
  select_machine "$1"
  stop_machine
  unset "folders[$1]"
}

clean_up() {
  local name
  for name in "${!folders[@]}"; do
    [ "$1" -eq 0 ] || on "$name" "echo '-- $name'; journalctl --no-pager --lines 30 --unit weightswarm" >&2 || true
    remove_machine "$name"
  done
  [ -z "$dht_process" ] || kill "$dht_process"
  clean_up_transfer "$1"
}
trap 'clean_up $?' EXIT

# connect NAME SUBNET NETWORK: gives the network namespace at that path the address SUBNET.2, and a route to the others.
connect() {
  ip -n "$router" link add "$1" up type veth peer name wan netns "$3"
  ip -n "$router" address add "$2.1/24" dev "$1"
  nsenter --net="$3" sh -ec "ip address add $2.2/24 dev wan; ip link set wan up; ip route add default via $2.1"
}

start_router() {
  create_closed_network
  router=$namespace
  nsenter --net="$network" sh -c 'echo 1 >/proc/sys/net/ipv4/ip_forward'
}

# start_home NAME SUBNET: boots a machine with the address SUBNET.2, and the package $deb in /opt.
start_home() {
  start_debian "$deb"
  folders[$1]=$machine groups[$1]=$machine_group processes[$1]=$machine_process
  connect "$1" "$2" "/proc/$(guest_process)/ns/net"
}
