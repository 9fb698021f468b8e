#!/usr/bin/env bash
# Fuzzes every fuzz target of the tree for FUZZTIME each (default 30s).
# With the arguments I and N, it takes every Nth package, starting with the Ith.
. "$(dirname "$0")/env.sh"
cd "$ROOT"
log=$(mktemp)
trap 'rm -f "$log"' EXIT

# fuzz DIRECTORY TARGET
fuzz() {
  say "$1 $2"
  # Without a bound the first interesting input of a slow target is made smaller for a minute, and nothing is tried.
  go test "./$1" -run '^$' -fuzz "^$2\$" -fuzztime "${FUZZTIME:-30s}" -fuzzminimizetime 20x 2>&1 | tee "$log" && return
  # Go now and then takes the end of the time for a failure. A real one comes with the input that it failed for.
  grep -q '^ *context deadline exceeded$' "$log" && ! grep -qE 'Failing input|seed corpus entry|panic' "$log"
}

failed=()
dirs=$(grep -rlE '^func Fuzz' --include='*_test.go' api cmd controllers internal pkg test | xargs -n1 dirname | sort -u | shard "$@")
for dir in $dirs; do
  for target in $(grep -hoE '^func Fuzz[A-Za-z0-9_]+' "$dir"/*_test.go | sed 's/^func //'); do
    fuzz "$dir" "$target" || failed+=("$dir:$target")
  done
done
[ ${#failed[@]} = 0 ] || fail "these fuzz targets failed: ${failed[*]}"
