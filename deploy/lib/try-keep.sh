# deploy/try --keep: hands the running daemons over to the user. Source it after try-steps.sh.
# shellcheck shell=bash disable=SC2154

# Writes the command $temporary/weightswarm, which also finds .NET in another terminal.
write_launcher() {
  {
    echo '#!/usr/bin/env bash'
    [ -z "${DOTNET_ROOT:-}" ] || printf 'export DOTNET_ROOT=%q\n' "$DOTNET_ROOT"
    printf 'exec %q "$@"\n' "$program"
  } >"$temporary/weightswarm"
  chmod +x "$temporary/weightswarm"
}

# suggest COMMENT NODE ARGUMENT...
suggest() {
  printf '\n# %s\n%q' "$1" "$temporary/weightswarm"
  printf ' %q' --state "$(state_of "$2")" "${@:3}"
  echo
}

print_commands() {
  local holder
  holder=$(find_victim) || fail "no node but the first holds the model"
  title "The dashboard of node 1; the link signs you in once, within ten minutes"
  "$program" --state "$(state_of 1)" open --print
  title "Commands to paste into another terminal"
  suggest 'See whether each model is safe' 1 health
  suggest 'Add another model; any folder of yours works too, and is never changed' \
    1 add "$temporary/second" --name try/second --licence MIT --yes
  suggest "Donate space on node $nodes" "$nodes" donate 100MB
  printf '\n# Stop node %s, and repeat health to see its copies replaced\nkill %s\n' "$holder" "${pids[holder]}"
  suggest 'Get the model back as ordinary files' "$nodes" restore "$model" "$temporary/restored"
  suggest 'Get a new link to the dashboard' 1 open --print
}

# Does not return.
keep_running() {
  local node
  "$root/deploy/make-model" "$temporary/second" --bytes 40000000 >/dev/null
  write_launcher
  print_commands
  trap 'exit 0' INT TERM
  printf '\nNothing is shared outside this machine. Ctrl-C stops the daemons, and deletes %s.\n' "$temporary"
  while [ ${#pids[@]} -gt 0 ]; do
    sleep 1
    for node in "${!pids[@]}"; do
      alive "$node" && continue
      # Its process id may be reused.
      unset "pids[node]"
      echo "node $node has stopped"
    done
  done
  exit 0
}
