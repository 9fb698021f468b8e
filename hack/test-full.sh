#!/usr/bin/env bash
# Usage: hack/test-full.sh [--continue|--status] [TARGET...]
# Runs make targets, by default every suite, also after a failure. It records each result for the commit.
#   --continue   leaves out the targets that have passed, and runs those that have failed last
#   --status     runs nothing; lists the results of runs without settings, and fails unless all have passed
. "$(dirname "$0")/env.sh"
cd "$ROOT"

git() { command git --git-dir=.git --no-optional-locks "$@"; }
digest() { sha256sum | cut -c1-12; }

# list_settings: prints the variables that change what a suite tests, including each that the suites' definitions read.
list_settings() {
  local name
  for name in $({
    printf '%s\n' RUN INSTALL STAGES PLATFORMS VERSION "${!QUORATE_@}"
    grep -ohP '\$\{\K[A-Z_]+(?=:[-+])' hack/test-suites.txt hack/test-stages*.sh
  } | grep -vxE 'CI|VERBOSE|QUORATE_(BIN|LOGS|TOOL_CACHE)' | LC_ALL=C sort -u); do
    [ -z "${!name:-}" ] || echo "$name=${!name}"
  done
  [[ ! $GOFLAGS =~ [-.](run|skip|short) ]] || echo "GOFLAGS=$GOFLAGS"
}

list_changes() {
  git diff --binary --no-ext-diff HEAD
  git ls-files -z --others --exclude-standard | xargs -0 --no-run-if-empty sha256sum -- 2>&1 || true
}

# record_directory: uncommitted changes and settings get records of their own, which never count for the commit.
record_directory() {
  local name changes
  name="$(git rev-parse --verify HEAD 2>/dev/null)" || { echo "$without_git" && return; }
  changes="$(list_changes)"
  [ -z "$changes" ] || name+="-dirty-$(digest <<<"$changes")"
  [ -z "$settings" ] || name+="-settings-$(digest <<<"$settings")"
  echo ".cache/test-results/$name"
}

# outcome TARGET: prints the last line of the target's record: passed, failed or unfinished.
outcome() { tail -n 1 "$records/$1" 2>/dev/null || echo "not run"; }

# with_outcome PATTERN: prints the targets whose outcome matches.
with_outcome() {
  local target
  for target in "${targets[@]}"; do
    [[ ! $(outcome "$target") =~ $1 ]] || echo "$target"
  done
}

# run TARGET: the record stays unfinished if the run is killed, or if the tree has changed.
run() {
  local results="$ROOT/$records/$1.json" outcome=passed before
  before="$(record_directory)"
  say "make $1"
  echo unfinished >>"$records/$1"
  : >"$results"
  # With CI=true, make test fails on a machine that can run only a part of it.
  CI=true RESULTS="$results" "$BIN/testgate" -results "$results" -check "make $1" -- \
    make --no-print-directory "$1" || outcome=failed
  [ $outcome = passed ] || status=1
  if [[ $before == "$records" && $(record_directory) == "$records" ]]; then
    echo "$outcome" >>"$records/$1"
  else
    say "make $1 $outcome, but that is not recorded: the commit or its files have changed"
    [ "$mode" != --continue ] || fail "leave the checkout unchanged while the suites run: see git status"
  fi
}

# report: a later pass does not hide that a suite has failed on the same commit.
report() {
  local target failures
  say "the results in $records${settings:+, with ${settings//$'\n'/ }}"
  for target in "${targets[@]}"; do
    failures="$(grep -scx failed "$records/$target")" || failures=
    printf '%-10s  %s%s\n' "$(outcome "$target")" "$target" "${failures:+ (failed runs: $failures)}"
  done
  echo "$(with_outcome passed | wc -l) of ${#targets[@]} suites have passed"
}

mode=
case "${1:-}" in
  --continue | --status) mode=$1 && shift ;;
  -*) fail "unknown option $1: use --continue or --status" ;;
esac
targets=("$@")
[ $# -gt 0 ] || mapfile -t targets < <(hack/suites.sh target 'short|long')
[ ${#targets[@]} -gt 0 ] || fail "hack/test-suites.txt has no suites"

[ "$VERSION" != "$(hack/version.sh)" ] || unset VERSION
settings=
[ "$mode" = --status ] || settings="$(list_settings)"
# Nothing identifies the files of a source archive, so each run there starts again.
without_git=".cache/test-results/no-commit-$(date +%s%N)"
records="$(record_directory)"
if [ "$mode" = --status ]; then
  report
  [ "$(with_outcome passed | wc -l)" -eq ${#targets[@]} ]
  exit
fi

pending=("${targets[@]}")
if [ "$mode" = --continue ]; then
  mapfile -t pending < <(with_outcome 'not run|unfinished|^$' && with_outcome failed)
  say "running the ${#pending[@]} of ${#targets[@]} suites that have not passed yet (AGAIN=1 runs all)"
fi
mkdir -p "$records"
go build -o "$BIN/testgate" ./hack/internal/testgate
status=0
trap 'exit 130' INT TERM HUP
for target in "${pending[@]}"; do run "$target"; done

all="$BIN/test-results-full.json"
for target in "${targets[@]}"; do cat "$records/$target.json"; done >"$all"
"$BIN/testgate" -results "$all" || status=1
report
exit "$status"
