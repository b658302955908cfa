# A podman with its own storage, in the closed network of tests/lib/transfer.sh. Source it after that file.
# shellcheck shell=bash disable=SC2154

# Writes the command $scratch/bin/podman.
prepare_podman() {
  "$root/deploy/packages" --podman
  mkdir "$scratch/bin"
  # The defaults ask for higher limits than some machines allow, and crun does not run with hybrid control groups.
  cat >"$scratch/containers.conf" <<END
[containers]
default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
cgroups = "no-conmon"
log_driver = "k8s-file"
[network]
network_backend = "netavark"
network_config_dir = "$scratch/networks"
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "none"
END
  # Health checks are run by the tests, not by timers of this machine's systemd. The default storage driver does not
  # work on overlayfs, which is what a job's container has.
  cat >"$scratch/bin/podman" <<END
#!/bin/sh
export CONTAINERS_CONF=$scratch/containers.conf DISABLE_HC_SYSTEMD=true
exec nsenter --net=$network $(type -P podman) --root $scratch/storage --runroot $scratch/run --tmpdir $scratch/tmp \\
  --storage-driver vfs "\$@"
END
  chmod +x "$scratch/bin/podman"
}

podman() { "$scratch/bin/podman" "$@"; }

# clean_up_podman STATUS: for the EXIT trap, because containers outlive their starter. Shows their logs after a failure.
clean_up_podman() {
  local name
  [ -x "$scratch/bin/podman" ] || return 0
  for name in $(podman ps --all --format '{{.Names}}'); do
    if [ "$1" -ne 0 ]; then say "-- the log of the container $name"; podman logs --tail 30 "$name" >&2 || true; fi
    podman rm --force --time 0 "$name" >/dev/null || true
  done
}
