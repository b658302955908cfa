# Which files deploy/try preserves, and whether they came back. Source it after common.sh.
# shellcheck shell=bash disable=SC2154

# find_model_folder FOLDER: prints the folder itself, or for a Hugging Face cache, the snapshot that has the files.
find_model_folder() (
  shopt -s nullglob
  local repository=${1%/snapshots} found main
  if [[ ${repository##*/} != models--* || ! -d $repository/snapshots ]]; then
    found=("$1"/{,hub/}models--*/snapshots)
    [ ${#found[@]} -gt 0 ] || { echo "$1"; return; }
    repository=${found[0]%/snapshots}
    [ ${#found[@]} -eq 1 ] || fail "'$1' has ${#found[@]} models: choose one, as in: $0 ${repository@Q}"
  fi
  main=$(cat "$repository/refs/main" 2>/dev/null) || true
  found=("$repository/snapshots/$main"*)
  [ ${#found[@]} -gt 0 ] || found=("$repository"/snapshots/*)
  [ ${#found[@]} -gt 0 ] || fail "'$repository' has no snapshot: download the model again"
  [ ${#found[@]} -eq 1 ] || fail "'$1' has ${#found[@]} revisions: choose one, as in: $0 ${found[0]@Q}"
  echo "${found[0]}"
)

# list_cache_links FOLDER: prints the links into the cache with which older Hugging Face clients filled a --local-dir.
list_cache_links() {
  local link
  while IFS= read -r link; do
    if [[ $(realpath --quiet "$1/$link") == */models--*/blobs/+([0-9a-f]) ]]; then echo "$link"; fi
  done < <(find "$1" -mindepth 1 -name '.*' -prune -o -type l -printf '%P\n' 2>/dev/null)
}

# list_files FOLDER: prints each file below it that is not in $skipped, followed by NUL. Follows links.
list_files() {
  local path
  for path in "$1"/*; do
    if [ -n "${skipped[$path]:-}" ]; then continue; fi
    if [ -d "$path" ]; then list_files "$path"; else printf '%s\0' "$path"; fi
  done
}

# print_checksums FOLDER [SKIPPED...]: prints the SHA-256 and path of every file, except at or below the skipped paths.
print_checksums() (
  shopt -s nullglob dotglob
  local path
  local -A skipped=()
  for path in "${@:2}"; do skipped["./$path"]=yes; done
  cd "$1" && list_files . | LC_ALL=C sort -z | xargs -0 sha256sum
)

# `add --dry-run` lists at most this many of the paths that it leaves out.
max_left_out=1000

# Without the whole list, each restored file must equal its original, and there must be as many as `add` announced.
expect_by_count() {
  local announced count
  announced=$(jq '.models[0].files' "$temporary/preview.json")
  count=$(wc -l <"$temporary/found")
  [ "$count" -eq "$announced" ] || fail "$count files were restored instead of $announced"
  mv "$temporary/expected" "$temporary/all"
  grep --fixed-strings --line-regexp --file "$temporary/found" "$temporary/all" >"$temporary/expected" || true
}

# Reads both folders instead of trusting the catalogue, so that a file that `add` dropped silently is noticed.
compare_files() {
  local left_out
  mapfile -d '' left_out < <(jq --join-output '.models[0].left_out[].path + "\u0000"' "$temporary/preview.json")
  print_checksums "$folder" "${left_out[@]}" >"$temporary/expected"
  print_checksums "$restored" >"$temporary/found"
  [ ${#left_out[@]} -lt $max_left_out ] || expect_by_count
  if ! diff "$temporary/expected" "$temporary/found" >"$temporary/difference"; then
    head -n 20 "$temporary/difference" >&2
    fail "the restored files are not the original ones ('<' was expected, '>' was found)"
  fi
  echo "all $(wc -l <"$temporary/found") files are identical, and there are no extra files"
}
