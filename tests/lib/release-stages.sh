# The stages of tests/run --long, whose results the release notes list. Source it after test-builds.sh.
# shellcheck shell=bash disable=SC2154

# Stages without a function here are the script tests/packaging/STAGE.
release_stages=(simulations daemons clients loaders comparison chaos defaults service packages debian readme
  container nas install archive arm64 toolchain kernels source)

# The stages that run a test project, which the others need not wait for.
declare -A stage_projects=(
  [simulations]=WeightSwarm.Core.Tests [toolchain]=WeightSwarm.Tests [daemons]=WeightSwarm.IntegrationTests
  [clients]=WeightSwarm.IntegrationTests [comparison]=WeightSwarm.IntegrationTests
)

# Pinned, so that another project's release cannot block ours.
client_packages=(python=3.12 huggingface_hub=1.32 'llama.cpp=9222=cpu*' 'ollama=0.24=cpu*')
loader_packages=(python=3.13 huggingface_hub=1.32 transformers=5.9 peft=0.18 pytorch-cpu=2.14)

stage_simulations() { start_simulations 'takes=long'; }

stage_daemons() {
  local released
  rm -rf "$root/out/released"
  if ! released=$(measure Release provide_released_deb) || ! dpkg-deb --extract "$released" "$root/out/released"; then
    record_failure "the last release does not build"
  fi
  run Daemons "$integration" 'takes=long&FullyQualifiedName!~.RealClients.&FullyQualifiedName!~.SimulatorComparison.'
}

# Installs the real clients once, if micromamba is available.
stage_clients() {
  if [ -z "${CLIENTS_UNDER_TEST:-}" ] && command -v micromamba >/dev/null; then
    export CLIENTS_UNDER_TEST=$root/out/clients
    install_from_conda "$CLIENTS_UNDER_TEST" "${client_packages[@]}" ||
      { record_failure "micromamba could not install hf, llama.cpp and Ollama"; return; }
  fi
  run Clients "$integration" 'FullyQualifiedName~.RealClients.'
}

# PyTorch has its own prefix, so that its libraries do not constrain the versions of the other clients.
stage_loaders() {
  local prefix=${LOADERS_UNDER_TEST:-$root/out/loaders}
  [ -n "${LOADERS_UNDER_TEST:-}" ] || install_from_conda "$prefix" "${loader_packages[@]}" ||
    { record_failure "micromamba could not install transformers and peft"; return; }
  run_script loaders --program "$PROGRAM_UNDER_TEST" --python "$prefix/bin/python"
}

# This compares wall-clock times with the simulator's, so no other daemons may run at the same time.
stage_comparison() { run Comparison "$integration" 'takes=long&FullyQualifiedName~.SimulatorComparison.'; }

stage_chaos() { run_script chaos --program "$PROGRAM_UNDER_TEST" --seeds 1-2; }
stage_service() { run_script packaging/service "$packaged"; }
stage_toolchain() { run_script toolchain; }
stage_source() { run_script packaging/source; }
stage_arm64() { run_script packaging/arm64 --only-arm64; }

require_stages() {
  local stage
  for stage; do
    printf '%s\n' "${release_stages[@]}" | grep --fixed-strings --line-regexp -- "$stage" >/dev/null ||
      fail "there is no stage '$stage': choose from ${release_stages[*]}"
  done
}

# run_release_check [STAGE...]: runs those stages, or all. A failed stage does not stop the others.
run_release_check() {
  local stage projects
  [ $# -gt 0 ] || set -- "${release_stages[@]}"
  require_stages "$@"
  mapfile -t projects < <(for stage; do echo "${stage_projects[$stage]:-}"; done | sort --unique | grep .)
  install_tools
  prepare_packaged "${projects[@]}"
  for stage in "${release_stages[@]}"; do
    [[ " $* " == *" $stage "* ]] || continue
    if declare -F "stage_$stage" >/dev/null; then "stage_$stage"; else run_script "packaging/$stage" --no-build; fi
  done
}
