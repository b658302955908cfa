# Finds or builds the packages that the tests install. Source it after deploy/common.sh.
# shellcheck shell=bash disable=SC2154

# provide_package FORM [--arch ARCH] [--no-build]: prints the path of a deb, tar or image. It comes from the folder in
# RELEASE_UNDER_TEST if that is set, and otherwise from deploy/build.
provide_package() {
  [ -n "${RELEASE_UNDER_TEST:-}" ] || { "$root/deploy/build" "$@"; return; }
  local architecture pattern files
  local -A machines=([amd64]=x86_64 [arm64]=aarch64)
  if [ "${2:-}" = --arch ]; then architecture=$3; else architecture=$(dpkg --print-architecture); fi
  case $1 in
    deb) pattern="weightswarm_*_$architecture.deb" ;;
    tar) pattern="weightswarm-*-${machines[$architecture]}.tar.gz" ;;
    image) pattern="weightswarm-*-$architecture.image.tar" ;;
  esac
  mapfile -t files < <(find "$RELEASE_UNDER_TEST/" -maxdepth 1 -name "$pattern")
  [ ${#files[@]} -eq 1 ] || fail "RELEASE_UNDER_TEST is $RELEASE_UNDER_TEST, which has ${#files[@]} files named" \
    "$pattern instead of one: run 'deploy/build release', and set it to out/release"
  realpath "${files[0]}"
}

# provide_deb [--no-build]: prints the path of the package that tests/run has chosen, or provides one.
provide_deb() {
  if [ -n "${PACKAGE_UNDER_TEST:-}" ]; then echo "$PACKAGE_UNDER_TEST"; else provide_package deb "$@"; fi
}

# provide_released_deb: prints the path of the last release's package, 0.8.0, which is built once from the history.
provide_released_deb() (
  local commit=bb3080fa8 package tree built
  package=$build_cache/released/$commit.deb
  if [ ! -f "$package" ]; then
    git -C "$root" cat-file -e $commit || fail "a shallow clone lacks the last release: run 'git fetch --unshallow'"
    tree=$(mktemp --directory)
    trap 'rm -rf "$tree"' EXIT
    git clone --quiet --no-checkout "$root" "$tree/release" && git -C "$tree/release" checkout --quiet $commit || return
    # Today's analysers may warn about old code.
    echo '-p:TreatWarningsAsErrors=false -p:RunAnalyzers=false' >"$tree/Directory.Build.rsp"
    built=$("$tree/release/deploy/build" deb) && command install -D --mode 644 "$built" "$package.new" &&
      mv "$package.new" "$package" || return
  fi
  echo "$package"
)
