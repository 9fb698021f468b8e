#!/usr/bin/env bash
# Usage: hack/mutants.sh [SEEDS]
# Runs every mutant that needs no root, and prints one line for each. make test-postgres-mutants runs those of PostgreSQL.
# SEEDS is the number of seeds for each directed scenario of the cluster simulation.
. "$(dirname "$0")/env.sh"
cd "$ROOT"

log=$(mktemp)
trap 'rm -f "$log"' EXIT
status=0
for file in $(find ./internal ./pkg ./test/sim -name mutation_test.go | sort); do
  package=${file%/*}
  flags=()
  [[ $package != ./test/sim/cluster || -z ${1:-} ]] || flags=(-sim.mutant-seeds "$1")
  say "$package"
  failed=
  go test -tags grpcnotrace,gomailnotpl,mutation -vet=off -count=1 -timeout 2h -v -run '^Test(Mutation|Mutants|NoWaitForLostManager)$' "$package" "${flags[@]}" >"$log" 2>&1 || failed=1
  # A mutant's last log line says how it was found.
  awk '
    $1 == "===" { test = $3 }
    $1 ~ /_test\.go:[0-9]+:$/ { $1 = ""; how[test] = substr($0, 2, 90) }
    $1 == "---" && $3 ~ /\// {
      name = $3; sub(/^[^\/]*\//, "", name); gsub(/_/, " ", name)
      printf "%-6s %-42s %s\n", $2 == "PASS:" ? "found" : "FAILED", name, how[$3]
    }' "$log"
  if [ -n "$failed" ]; then
    cat "$log" >&2
    status=1
  fi
done
exit "$status"
