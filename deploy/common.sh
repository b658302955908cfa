# Shell helpers that deploy/ and tests/ share. Source it; it only defines functions and variables.
# shellcheck shell=bash

# The repository's folder, and where deploy/build publishes to.
root=$(CDPATH='' cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
published=$root/out/weightswarm

# Downloads and builds that do not depend on this checkout.
build_cache=${XDG_CACHE_HOME:-~/.cache}/weightswarm-build

# deploy/try, deploy/build and tests/run share this output, so that each project is compiled once. Users run the Release
# configuration, and simulations need half the CPU time of a debug build.
quick_build=$root/out/try
quick_options=(--artifacts-path "$quick_build" --configuration Release)

# Messages go to stderr: stdout is for data.
say() { printf '%s\n' "$*" >&2; }
fail() { printf '%s: %s\n' "$(basename "$0")" "$*" >&2; exit 1; }

is_ci() { [[ ${CI:-false} != @(false|0) ]]; }

# with_progress LABEL COMMAND...: runs a slow, quiet command, and reports the elapsed time every 15 seconds.
with_progress() {
  local label=$1 started=$SECONDS code=0 ticker; shift
  say "$label"
  # The ticker ends when its pipe closes, so it cannot outlive this script. Only a timeout gives a status over 128.
  exec {ticker}> >(while read -r -t 15 || [ $? -gt 128 ]; do say "  still working, $((SECONDS - started)) s"; done >&2)
  "$@" {ticker}>&- || code=$?
  exec {ticker}>&-
  return $code
}

# Runs a command as root: directly, or through sudo.
as_root() {
  if [ "$(id -u)" -eq 0 ]; then "$@"
  elif command -v sudo >/dev/null; then sudo "$@"
  else fail "needs root to run '$*': run it as root, or install sudo"
  fi
}

# need_namespaces ARGUMENT...: fails unless this script, which has those arguments, can create containers.
need_namespaces() {
  [ "$(id -u)" -eq 0 ] || fail "needs root: run 'sudo $0 $*'"
  unshare --net --mount true 2>/dev/null ||
    fail "root cannot create namespaces here: run this on the host, or in a privileged container"
}

# Checks for the .NET SDK that global.json requires, and fails with installation advice if it is missing.
need_dotnet() {
  export DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1
  local wanted
  wanted=$(sed -n 's/.*"version": *"\([0-9]*\.[0-9]*\).*/\1/p' "$root/global.json")
  command -v dotnet >/dev/null ||
    fail "the .NET SDK $wanted is not on PATH: install it as https://learn.microsoft.com/dotnet/core/install/linux says"
  # The SDK aborts on a system without ICU, which this project does not use.
  if [[ $(dotnet --version 2>&1) == *libicu* ]]; then
    export DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=1 DOTNET_SYSTEM_GLOBALIZATION_PREDEFINED_CULTURES_ONLY=0
    # Otherwise it warns about the locale names of translated packages.
    export SatelliteResourceLanguages=en
  fi
  (cd "$root" && dotnet --version >/dev/null 2>&1) ||
    fail "the .NET SDK here ($(cd / && dotnet --version)) does not satisfy $root/global.json: install version $wanted"
  [[ $(dotnet --list-runtimes) == *"Microsoft.AspNetCore.App $wanted."* ]] ||
    fail "ASP.NET Core $wanted is missing: on Arch, run 'sudo pacman -S --needed aspnet-runtime aspnet-targeting-pack'"
}

# Puts Node.js 26 or later on PATH, for ESLint and the tests' JavaScript clients. Debian's is too old.
need_node() {
  local wanted=26 found
  found=$(node --print 'parseInt(process.versions.node)' 2>/dev/null) || found=0
  [ "$found" -lt $wanted ] || return 0
  if ! command -v micromamba >/dev/null; then
    say "Node.js $wanted is not on PATH: install it from https://nodejs.org, or install micromamba"
    return 1
  fi
  install_from_conda "$build_cache/node" nodejs=$wanted && PATH=$build_cache/node/bin:$PATH
}

# compile ARGUMENT...: runs a dotnet command that compiles. The runtime's defaults suit servers, which run for long and
# must not pause. A compiler needs less CPU time without profiling, write protection of its code and collector threads.
compile() { DOTNET_TieredPGO=0 DOTNET_EnableWriteXorExecute=0 DOTNET_gcServer=0 DOTNET_gcConcurrent=0 dotnet "$@"; }

# Formats a byte count in SI units, such as 1.5 MB.
human_bytes() {
  awk -v bytes="$1" 'BEGIN {
    split("B kB MB GB TB PB", unit); i = 1
    while (bytes >= 1000 && i < 6) { bytes /= 1000; i++ }
    printf(i == 1 ? "%d %s" : "%.1f %s", bytes, unit[i])
  }'
}

# install_from_conda FOLDER ARGUMENT...: creates an environment from conda-forge, unless it exists with these arguments.
install_from_conda() {
  local folder=$1; shift
  [ "$(cat "$folder/installed" 2>/dev/null)" != "$*" ] || return 0
  say "Downloading packages from conda-forge into $folder"
  rm -rf "$folder"
  mkdir -p "$build_cache"
  # Stages of CI that run side by side share micromamba's package cache.
  flock "$build_cache/conda.lock" \
    micromamba create --yes --quiet --prefix "$folder" --override-channels --channel conda-forge "$@" >&2 || return
  echo "$*" >"$folder/installed"
}
