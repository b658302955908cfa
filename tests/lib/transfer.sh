# Moves models between a packaged daemon and a peer on this machine, for the tests of each package.
# Source it after deploy/common.sh. A node is a function that runs a shell command where `weightswarm` is that node's.
# shellcheck shell=bash disable=SC2154

# shellcheck source=tests/lib/packages.sh
. "$root/tests/lib/packages.sh"

started=$SECONDS peer_process='' namespaces=()
step() { say "$((SECONDS - started)) s: $*"; }

# prepare_test [--no-build]: requires root, builds the program unless told not to, and creates the folder $scratch.
prepare_test() {
  need_namespaces "$@"
  case "$*" in
    '') "$root/deploy/build" ;;
    --no-build) ;;
    *) fail "usage: $0 [--no-build]" ;;
  esac
  scratch=$(mktemp --directory /var/tmp/weightswarm-transfer.XXXXXX)
}

# provide_sysroot ARCHITECTURE: prints the folder with the glibc that the archive is built for.
provide_sysroot() (
  # shellcheck source=/dev/null
  . "$root/deploy/lib/toolchain.sh"
  need_micromamba "a test with glibc $oldest_glibc"
  select_target "$1"
  select_toolchain
  echo "$sysroot"
)

# use_oldest_glibc ROOT ARCHITECTURE: replaces the glibc of a Debian 11 with the one that the archive is built for,
# which is that of RHEL 8.
use_oldest_glibc() {
  local sysroot
  sysroot=$(provide_sysroot "$2")
  # Its loader searches only /lib64 and /usr/lib64.
  mkdir -p "$1/lib64"
  cp --archive --remove-destination "$1"/{lib,usr/lib}/*-linux-gnu/lib*.so* "$1/lib64/"
  rm --recursive "$1"/lib/*-linux-gnu "$1"/lib64/*-2.31.so
  cp --dereference --remove-destination "$sysroot"/lib64/{ld-*,lib*}.so.[0-9] "$1/lib64/"
  cp --remove-destination "$1"/lib64/ld-linux* "$1/lib/"
}

# Creates a network namespace with only loopback, and sets $namespace to its name and $network to its path.
create_closed_network() {
  namespace=weightswarm-$$-${#namespaces[@]}
  ip netns add "$namespace"
  namespaces+=("$namespace")
  ip -n "$namespace" link set lo up
  network=/run/netns/$namespace
}

# eventually SECONDS COMMAND...: repeats the command until it succeeds, or fails the test with its last output.
eventually() {
  local limit=$1 deadline=$((SECONDS + $1)) output; shift
  until output=$("$@" 2>&1); do
    [ $SECONDS -lt $deadline ] || fail "not within $limit s: $*"$'\n'"$output"
    sleep 1
  done
}

# start_peer ADDRESS: starts a new node with the program in $published, on that address in $network.
start_peer() {
  peer_folder=$(mktemp --directory "$scratch/peer.XXXXXX")
  nsenter --net="$network" "$published/weightswarm" --state "$peer_folder/state" daemon --listen "$1" \
    --gossip-port 7890 --torrent-port 7891 --http-port 7892 >"$scratch/peer.log" 2>&1 &
  peer_process=$!
  eventually 60 peer 'weightswarm status'
  peer "weightswarm donate 200MB $peer_folder/donation" >/dev/null
}

peer() { PATH=$published:$PATH WEIGHTSWARM_STATE=$peer_folder/state nsenter --net="$network" sh -c "$1"; }

stop_peer() {
  [ -n "$peer_process" ] || return 0
  kill "$peer_process" 2>/dev/null || true
  wait "$peer_process" || true
  peer_process=
}

# Has the peer create a network that wants two copies of each model, and prints its invite.
create_network() {
  peer 'weightswarm network create platforms --copies 2 --pace drill --domains node' >/dev/null
  peer 'weightswarm --json invite' | jq --exit-status --raw-output .invite
}

# add_model NODE MODEL FOLDER: adds 20 MB of random bytes, and prints their checksum.
add_model() {
  "$1" "mkdir -p $3 && head -c 20000000 /dev/urandom >$3/weights.bin && chmod -R a+rX $3 &&
    weightswarm add $3 --name $2 --licence MIT >/dev/null && sha256sum <$3/weights.bin"
}

# has_audited_copies NODE MODEL COUNT: `health` ends with 10 for so few copies, so only its output counts.
has_audited_copies() {
  local health
  health=$("$1" "weightswarm --json health $2") || true
  jq --null-input --exit-status "input | debug | .models[0].copies.verified >= $3" <<<"$health"
}

# check_restore NODE MODEL FOLDER CHECKSUM
check_restore() {
  local found
  found=$("$1" "weightswarm restore $2 $3 >/dev/null && sha256sum <$3/weights.bin") || fail "$1 cannot restore $2"
  [ "$found" = "$4" ] || fail "$1 restored $2 with the checksum '$found' instead of '$4'"
}

# exchange_models NODE SOURCE TARGET: the node joins a new network of the peer, and then copy_both_ways runs.
exchange_models() {
  local invite
  invite=$(create_network)
  "$1" "weightswarm network join $invite && weightswarm donate 200MB" >/dev/null
  copy_both_ways "$@"
}

# copy_both_ways NODE SOURCE TARGET: the node and the peer copy each other's model. The node adds its model from the
# folder SOURCE, and restores the peer's into the folder TARGET after the peer has stopped.
copy_both_ways() {
  local node=$1 incoming outgoing
  incoming=$(add_model peer org/incoming "$peer_folder/incoming")
  outgoing=$(add_model "$node" org/outgoing "$2")
  # The node is not a curator, so its model is only a proposal.
  eventually 120 peer 'weightswarm proposals accept org/outgoing'
  eventually 300 has_audited_copies peer org/incoming 2
  eventually 300 has_audited_copies "$node" org/outgoing 2
  check_restore peer org/outgoing "$peer_folder/restored" "$outgoing"
  stop_peer
  check_restore "$node" org/incoming "$3" "$incoming"
}

# clean_up_transfer STATUS: for the EXIT trap. Shows the peer's log after a failure.
clean_up_transfer() {
  stop_peer
  if [ "$1" -ne 0 ] && [ -f "$scratch/peer.log" ]; then say "-- the peer's log"; tail -n 20 "$scratch/peer.log" >&2; fi
  for namespace in "${namespaces[@]}"; do ip netns delete "$namespace"; done
  rm -rf --one-file-system "$scratch"
}
