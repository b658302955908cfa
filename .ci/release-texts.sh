# The release notes, and the manual's download commands. For .ci/release, which sets $repository, $version and $results.
# shellcheck shell=bash disable=SC2154

# print_commands FILE: the commands are chained, so that a bad download is not installed.
print_commands() {
  local file=$1 downloads=$repository/releases/download/v$version download='curl -fLO' install
  case $file in
    # Debian installs wget by default, but not curl.
    *.deb) download='wget -N' install="sudo apt install ./$file" ;;
    *.tar.gz) install="tar -xf $file &&"$'\n'"  sudo ./${file%.tar.gz}/weightswarm service install" ;;
    *.image.tar) install="docker load --input $file" ;;
  esac
  cat <<END
\`\`\`sh
$download $downloads/$file &&
  $download $downloads/SHA256SUMS &&
  grep -F $file SHA256SUMS | sha256sum --check &&
  $install
\`\`\`

END
}

# The workflow writes the result of CI. A result is one of GitHub's words for a job's: success, failure or cancelled.
print_results() {
  local stage result
  printf '## Tests\n\n| stage | result |\n|---|---|\n'
  for stage in ci "${release_stages[@]}"; do
    case $(cat "$results/$stage" 2>/dev/null) in
      success) result=passed ;;
      failure) result='**failed**' ;;
      *) result='**did not finish**' ;;
    esac
    echo "| $stage | $result |"
  done
  echo
}

# print_form FORM TITLE: the commands for both architectures.
print_form() {
  local amd64 arm64
  amd64=$(provide_package "$1" --arch amd64)
  arm64=$(provide_package "$1" --arch arm64)
  printf '### %s\n\nOn x86_64:\n\n' "$2"
  print_commands "${amd64##*/}"
  printf 'On aarch64, such as a 64-bit Raspberry Pi:\n\n'
  print_commands "${arm64##*/}"
}

print_next_step() { printf '%s\n' "$1" '' '```sh' "$2" '```' ''; }

print_notes() {
  local manual=$repository/blob/v$version/docs
  print_results
  cat <<END
## Install

Before an upgrade, read [what changed and what to do]($manual/CHANGELOG.md). New users continue with
[Getting started]($manual/getting-started.md). [Report bugs]($repository/issues) in the issue tracker.

The first commands of each form download one file, verify its SHA-256 and install it. \`uname -m\` prints your machine's
type.

END
  print_form deb 'Debian 12 and 13'
  print_next_step 'Then join a network and donate disk space:' 'sudo weightswarm setup'
  print_form tar 'Any Linux with glibc 2.28'
  print_next_step 'Then join a network and donate disk space:' 'sudo /usr/local/bin/weightswarm setup'
  print_form image 'A NAS or container'
  print_next_step "Then [start the container]($manual/install.md#run-in-a-container), and open the link that appears in
\`docker logs weightswarm\`. To upgrade, run this in the folder with your own \`compose.yaml\`, which is kept:" \
    "[ -e compose.yaml ] || curl -fLO $repository/releases/download/v$version/compose.yaml
docker compose up --detach"
}

print_download_section() {
  echo $'On Debian 12 or 13 for x86-64, download and install the package:\n'
  print_commands "weightswarm_${version}_amd64.deb"
  cat <<END
For ARM, other distributions and containers, see the
[release notes]($repository/releases/tag/v$version).
[Report bugs]($repository/issues) in the issue tracker.
END
}

# link_downloads PAGE...: replaces what is between the two markers in each page.
link_downloads() {
  local page start='<!-- download -->' end='<!-- end of download -->' text
  for page in "${@/#/$root/}"; do
    text=$(<"$page")
    [[ $text == *"$start"*"$end"* ]] || fail "$page lacks the lines '$start' and '$end'"
    printf '%s\n' "${text%%"$start"*}$start" "$(print_download_section)" "$end${text#*"$end"}" >"$page"
    say "Rewrote $page"
  done
}
