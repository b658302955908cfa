# Runs the test projects for tests/run, and counts and reports the results. Source it after stages.sh.
# shellcheck shell=bash disable=SC2154

results_folder=$root/out/test-results
passed=0 failed=0 skipped=0 failures=()

# record_failure MESSAGE: counts a failure that no result file lists.
record_failure() { failures+=("$1"); failed=$((failed + 1)); }

# Prints the summary and exits. It repeats the failures, because CI keeps only the end of the output.
finish() {
  [ ${#failures[@]} -eq 0 ] || printf '\n== Failed\n%s\n' "$(printf '%s\n' "${failures[@]}")"
  print_stage_times
  printf '\n%d passed, %d failed, %d skipped\n' "$passed" "$failed" "$skipped"
  [ "$failed" -eq 0 ]
  exit
}

# Counts a failure to prepare the tests as one failed test, and exits.
abort() { record_failure "$*"; finish; }

# counter FILE NAME: prints an attribute of the <Counters> element of a result file.
counter() { sed -n "s/.*<Counters [^>]*\b$2=\"\([0-9]*\)\".*/\1/p" "$1" | head -n 1; }

# Adds the counts of one result file. The skipped count is computed, because notExecuted is not always set.
count() {
  local results=$1 total executed passed_here
  total=$(counter "$results" total) executed=$(counter "$results" executed) passed_here=$(counter "$results" passed)
  [ -n "$total" ] && [ -n "$executed" ] && [ -n "$passed_here" ] || return 1
  passed=$((passed + passed_here))
  failed=$((failed + executed - passed_here))
  skipped=$((skipped + total - executed))
}

# The prefix that runs a command in a network namespace with only loopback.
closed_network=(unshare --net)
[ $EUID -eq 0 ] || closed_network+=(--map-root-user)
# shellcheck disable=SC2016 # the inner shell expands it
closed_network+=(sh -c 'ip link set lo up && exec "$@"' sh)

# run_part NAME PROJECT [FILTER]: writes the log, the results and the exit code to $folder.
run_part() {
  local name=$1 project=$2 filter=${3:-} code=0 wrapper=() tests settings=()
  local -x TEST_LOG_FOLDER=$results_folder/logs/$name
  # Tests compile much code that runs only once, and write protection makes that slower.
  local -x DOTNET_EnableWriteXorExecute=0
  rm -rf "$TEST_LOG_FOLDER"
  # Otherwise tests/chaos might create it, as root.
  mkdir -p "$results_folder/logs"
  # The clients would contact their vendors' servers. They are skipped where no namespace can be created.
  if [[ $name == Clients* ]] && "${closed_network[@]}" true; then wrapper=("${closed_network[@]}"); fi
  if [[ " ${packaged_projects[*]} " == *" $project "* ]]; then
    # .NET loads a libstdc++ before the engine can ask for its own. The tests hide this from the programs they start.
    tests=("$packaged_tests/$project/$project.dll" --environment "LD_LIBRARY_PATH=$packaged")
  else
    tests=("$root/tests/$project" "${quick_options[@]}" --no-build --verbosity quiet)
  fi
  # Native daemons and engines mostly wait, whereas managed daemons keep the JIT compiler busy.
  if [ -n "${PROGRAM_UNDER_TEST:-}" ]; then
    case $project in
      "$integration") settings=(xUnit.MaxParallelThreads=8) ;;
      "$unit") settings=(xUnit.MaxParallelThreads=4) ;;
    esac
  fi
  measure "$name" "${wrapper[@]}" dotnet test "${tests[@]}" --nologo ${filter:+--filter "$filter"} \
    --results-directory "$folder" --logger "trx;LogFileName=$name.trx" --logger "console;verbosity=normal" \
    -- "${settings[@]}" >"$folder/$name.log" 2>&1 || code=$?
  echo $code >"$folder/$name.end"
}

# list_failures LOG: prints the name of each failed test, and three lines of the message for the first ten.
list_failures() {
  awk '/^  Failed .*\]$/ { print substr($0, 10, 240); lines = ++tests <= 10 ? 3 : 0; next }
    /^  (Stack Trace:|Passed )/ { lines = 0 }
    lines && NF && !/^  Error Message:/ { sub(/^ +/, ""); print "    " substr($0, 1, 240); lines-- }' "$1"
}

# Counts and prints the results of a finished part. An aborted or empty part counts as one failure.
report_part() {
  local name=$1 results=$folder/$1.trx code=1 failed_before=$failed
  read -r code <"$folder/$name.end"
  if [ -f "$results" ] && count "$results"; then
    grep -q '<UnitTestResult ' "$results" || record_failure "$name: no test was found"
    mapfile -t -O ${#failures[@]} failures < <(list_failures "$folder/$name.log")
  else
    record_failure "$name: the run produced no results"
  fi
  [ ! -d "$results_folder/logs/$name" ] || failures+=("The daemons' logs are in out/test-results/logs/$name")
  if [ "$code" -ne 0 ] && [ "$failed" -eq "$failed_before" ]; then
    record_failure "$name: the run was aborted (dotnet test exited with $code)"
  fi
  show "$name" "$failed_before"
  [ ! -f "$results" ] || install -D --mode 644 "$results" "$results_folder/$name.trx"
}

# Prints every failure with its message, or only the totals if there is none. Also counts the reasons for skips.
show() {
  if [ "$failed" -gt "$2" ]; then grep -vE '^( *Passed |\[xUnit)' "$folder/$1.log"
  else grep -E '^Total tests' "$folder/$1.log"
  fi
  sed -n '/ \[SKIP\]$/ { n; s/^\[xUnit[^]]*\] */skipped: /p }' "$folder/$1.log" | sort | uniq --count
}

# rerun_failures NAME PROJECT: runs each of a part's first three failed tests alone, and adds the outcome to the
# summary. It changes no count: a test that fails only sometimes is a bug too.
rerun_failures() {
  local test tests outcome again number=0
  mapfile -t tests < <(sed -n 's/^  Failed \([[:alnum:]_.+]*\).*\]$/\1/p' "$folder/$1.log" | awk '!seen[$0]++')
  for test in "${tests[@]:0:3}"; do
    again=$1-again-$((++number))
    say "Running $test again, alone"
    run_part "$again" "$2" "FullyQualifiedName=$test"
    if grep -q '^  Failed ' "$folder/$again.log"; then outcome='failed again'
    elif grep -q '^  Passed ' "$folder/$again.log"; then outcome='passed, so its failure depends on timing or load'
    else outcome='gave no result'
    fi
    failures+=("Alone, ${test##*.} $outcome")
  done
}

# run NAME PROJECT [FILTER]
run() {
  printf '\n== %s\n' "$1"
  run_part "$@"
  report_part "$1"
  rerun_failures "$1" "$2"
}

# finish_part NAME PROJECT: waits for the job of that name, which calls run_part, and reports its results.
finish_part() {
  printf '\n== %s\n' "$1"
  finish_job "$1"
  report_part "$1"
  rerun_failures "$1" "$2"
}

# run_as_test NAME COMMAND...: counts a command that runs tests/NAME as one test.
run_as_test() {
  local name=$1; shift
  printf '\n== tests/%s\n' "$name"
  if measure "${name##*/}" "$@"; then passed=$((passed + 1))
  else record_failure "tests/$name"
  fi
}

# run_script NAME ARGUMENT...: runs tests/NAME, which creates its own container or namespaces, as root.
# sudo would hide the user's dotnet and micromamba, and which packages are under test.
run_script() {
  run_as_test "$1" as_root env PATH="$PATH:/usr/sbin:/sbin" PACKAGE_UNDER_TEST="${PACKAGE_UNDER_TEST:-}" \
    RELEASE_UNDER_TEST="${RELEASE_UNDER_TEST:-}" "$root/tests/$1" "${@:2}"
}
