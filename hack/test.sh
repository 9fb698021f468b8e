#!/usr/bin/env bash
# Usage: hack/test.sh [--check] [STAGE...]
#        hack/test.sh --suite TARGET
# Runs stages of hack/test-stages.sh one after the other through the test gate; by default those of `make test`. The make
# targets build what the stages need. RUN selects tests, and VERBOSE=1 prints the output of passing tests too. --check only
# checks the names of the stages.
. "$(dirname "$0")/env.sh"
cd "$ROOT"
for file in hack/test-stages*.sh; do . "$file"; done

export PATH="$PATH:/usr/sbin:/sbin"
export KUBEBUILDER_ASSETS="$BIN/controlplane" QUORATE_BIN="$BIN"
results="${RESULTS:-$BIN/test-results.json}"
status=0

# gate [FLAGS] -- COMMAND: a failure does not stop the run, so that one run shows all failures.
gate() { "$BIN/testgate" -results "$results" -skips hack/test-skips.txt ${VERBOSE:+-v} ${RUN:+-filtered} "$@" || status=1; }

# The linter runs go vet. The compiler and the linker yield to running tests, and collect garbage only when they must.
go_test() {
  gate -require "${required:-}" -- "${as_root[@]}" go test -json -vet=off -count=1 -timeout "${TIMEOUT:-25m}" \
    -toolexec 'nice env GOGC=off GOMEMLIMIT=1GiB' "$@" ${RUN:+-run "$RUN"}
}

in_guest() { gate -- "$BIN/quorate-vm" test --json --limit "${TIMEOUT:-25m}" ${RUN:+--run "$RUN"} "$@"; }

# only PACKAGE TEST...: runs these tests, and fails if one is missing or skipped.
only() {
  local package=$1 required
  shift
  [ -n "${RUN:-}" ] || required="$*"
  go_test "$package" -run "^($(IFS='|' && echo "$*"))\$"
}

# packages PATTERN...: lists the packages that have tests or cannot be loaded.
packages() { go list -e -f '{{if or .TestGoFiles .XTestGoFiles .Error}}{{.ImportPath}}{{end}}' "$@" | sed "s|^$(go list -m)|.|"; }

# tests_in DIRECTORY: lists tests from the source, because go test -list would start the package's lab.
tests_in() { sed -nE 's/^func ((Test|Fuzz)\w*)\(.*/\1/p' "$1"/*_test.go | grep -vx TestMain; }

# load_suite TARGET: exports the suite's settings, and lists its stages in suite_stages.
load_suite() {
  local word
  suite_stages=()
  [ "$(hack/suites.sh kind "$1")" != long ] || export QUORATE_TEST_FULL=1
  for word in $(hack/suites.sh stages "$1"); do
    case "$word" in
      *=*) eval "export $word" ;;
      *) eval "suite_stages+=(\"$word\")" ;;
    esac
  done
  [ ${#suite_stages[@]} -gt 0 ] || fail "hack/test-suites.txt has no suite $1"
}

check_only=
if [ "${1:-}" = --check ]; then check_only=yes && shift; fi
if [ "${1:---suite}" = --suite ]; then
  load_suite "${2:-test}"
  set -- "${suite_stages[@]}"
fi
stages=$(compgen -A function stage_ | sed 's/^stage_//; s/_/-/g')
for stage; do
  grep -qFx -- "${stage%%:*}" <<<"$stages" || fail "there is no stage $stage; choose from: ${stages//$'\n'/ }"
done
check_install
[ -z "$check_only" ] || exit 0

find_root || [ -n "${QUORATE_TEST_PARTIAL:-}" ] || say "running without root: tests that need it will fail; make test leaves them out"
go build -o "$BIN/testgate" ./hack/internal/testgate
: >"$results"
times=()
for stage; do
  say "$stage"
  began=$SECONDS
  IFS=: read -ra words <<<"$stage"
  "stage_${words[0]//-/_}" "${words[@]:1}"
  times+=("$((SECONDS - began))" "$stage")
done
if [ -n "${QUORATE_TEST_PARTIAL:-}" ] && [ "${CI:-}" = true ]; then
  gate -fail "CI=true requires root, the kernel features and the packages; make preflight setup names what is missing"
fi
printf '\nStages:\n'
printf '%12ds  %s\n' "${times[@]}" "$SECONDS" total
gate
[ -z "${QUORATE_TEST_PARTIAL:-}" ] ||
  say "this run was incomplete: ${results#"$ROOT"/} lists each test left out, and make preflight setup names what is missing"
exit "$status"
