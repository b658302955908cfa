# Times the stages of tests/run and .ci/run, and runs jobs beside them. Source it after deploy/common.sh.
# shellcheck shell=bash

# Each checkout and each job has its own C# compiler server, which has its priority and counts towards its CPU time.
# shellcheck disable=SC2154
compiler_id=weightswarm-$(cksum <<<"$root" | cut -d ' ' -f 1)
declare -A job_ids=()

# Creates $folder for temporary files. A script that another one called adds its stages to the caller's table.
start_stages() {
  folder=$(mktemp -d) owns_table=''
  trap 'stop_jobs; rm -rf "$folder"' EXIT
  [ -z "${STAGE_TIMES:-}" ] || return 0
  export STAGE_TIMES=$folder/times
  : >"$STAGE_TIMES"
  owns_table=yes first_second=$EPOCHSECONDS first_tick=$(count_machine_ticks)
}

count_machine_ticks() { awk '$1 == "cpu" { printf "%.0f\n", $2 + $3 + $4 + $7 + $8 }' /proc/stat; }

# list_ticks FILE...: for each /proc/PID/stat, prints the id and the CPU ticks of the process and its finished children.
list_ticks() { cat /dev/null "$@" 2>/dev/null | sed 's/ (.*) / /' | awk '{ print $1, $13 + $14 + $15 + $16 }'; }

# The compiler server and MSBuild's workers outlive the build, so they are never its finished children.
list_server_ticks() {
  local files
  mapfile -t files < <(grep -lszxF "SharedCompilationId=$compiler_id" /proc/[0-9]*/environ)
  list_ticks "${files[@]/%environ/stat}" || true
}

# measure NAME COMMAND...: runs the command in a subshell, as one row of the table.
measure() (
  local name=$1 shell=$BASHPID started=$EPOCHSECONDS code=0 before ticks; shift
  before=$(list_server_ticks)
  SharedCompilationId=$compiler_id "$@" || code=$?
  ticks=$({ list_ticks "/proc/$shell/stat"; list_server_ticks; } | awk -v before="$before" '
    BEGIN { for (i = split(before, words); i > 0; i -= 2) earlier[words[i - 1]] = words[i] }
    { sum += $2 - earlier[$1] }
    END { print sum }')
  echo "$started $((EPOCHSECONDS - started)) $ticks $name" >>"$STAGE_TIMES"
  return $code
)

# Prints each stage's start, wall time and CPU time, as minutes and seconds. The last row is for the whole machine.
print_stage_times() {
  [ -n "$owns_table" ] || return 0
  printf '\n== Time\n%-22s %6s %6s %6s\n' stage start wall CPU
  {
    sort --numeric-sort --stable --key 1,1 "$STAGE_TIMES"
    echo "$first_second $((EPOCHSECONDS - first_second)) $(($(count_machine_ticks) - first_tick)) Total"
  } | awk -v first="$first_second" -v rate="$(getconf CLK_TCK)" '
    function format(seconds) { return sprintf("%d:%02d", seconds / 60, seconds % 60) }
    { printf "%-22s %6s %6s %6s\n", $4, format($1 - first), format($2), format($3 / rate) }'
}

# start_job NAME COMMAND...: runs the command in the background, in its own process group, and keeps its output.
start_job() {
  set -m
  run_job "${@:2}" >"$folder/$1.output" 2>&1 </dev/null &
  job_ids[$1]=$!
  set +m
}

run_job() {
  local code=0 compiler_id=weightswarm-$BASHPID
  "$@" || code=$?
  # Stops the job's compiler server.
  trap '' TERM
  kill -- "-$BASHPID"
  return $code
}

# when_idle COMMAND...: for start_job. The command gets only the CPU time that other stages leave.
when_idle() {
  renice --priority 19 --pid $BASHPID >/dev/null
  "$@"
}

# finish_job NAME: waits for the job, and returns its exit code. Shows its output if it failed.
finish_job() {
  local code=0
  wait "${job_ids[$1]}" || code=$?
  unset "job_ids[$1]"
  [ $code -eq 0 ] || grep -v '^  still working' "$folder/$1.output" >&2 || true
  return $code
}

stop_jobs() {
  local id
  for id in $(jobs -pr); do
    [[ " ${job_ids[*]} " != *" $id "* ]] || kill -- "-$id" 2>/dev/null || true
  done
}
