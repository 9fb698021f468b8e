#!/usr/bin/env bash
# Usage: hack/test.sh [run|search|list|status|budgets|explain] [SELECTION...]
# Sets up and runs tests of hack/tests.txt (docs/development/testing.md). A selection is a tier, "gate", a row's name or
# a package such as ./test/e2e/twonode.
#   run       runs the tests that have not passed with their present inputs
#   search    runs the tests with new seeds, again and again, for MINUTES
#   list      lists the tests with their tiers and durations
#   status    lists what keeps this checkout from a release, and fails if there is anything
#   budgets   compares the recorded durations with the tiers' budgets
#   explain   records WHY as the cause of the failures of TEST
# Variables: PACKAGES and RUN select tests as for go test. SINCE=COMMIT selects those that later changes can affect.
# AGAIN=1 ignores earlier passes, MINUTES limits the time, and VERBOSE=1 prints the output of passing tests too.

command=run
[[ ! ${1:-} =~ ^(run|search|list|status|budgets|explain)$ ]] || { command=$1 && shift; }
if [[ $command =~ status|budgets|explain ]]; then
  # Only runs without settings count for the gate.
  settings=$(grep -oP '\$\{?\K[A-Z_]+' "$(dirname "$0")/tests.txt"; compgen -v QUORATE_ | grep -vxE 'QUORATE_(RESULTS|TOOL_CACHE)')
  # shellcheck disable=SC2086 # one argument for each variable
  unset AGAIN PACKAGES RUN SINCE INSTALL GOFLAGS CGO_ENABLED $settings
  set -- gate search
fi
. "$(dirname "$0")/env.sh"
cd "$ROOT"
check_install
[ $# -gt 0 ] || set -- "$([ "$command" = search ] && echo search || echo short)"
[[ ! ${AGAIN:-} =~ ^(0|no|false)$ ]] || unset AGAIN
export QUORATE_RESULTS=${QUORATE_RESULTS:-${TOOL_CACHE%/*}/results} QUORATE_BEGAN
QUORATE_BEGAN=$(date +%s%N)

build_runner() { go build -buildvcs=false -o "$BIN/testrun" ./hack/internal/testrun; }

# if_possible COMMAND...: if the machine is unfit for the command, tests may skip for what they need.
if_possible() {
  "$@" && return
  [ $? -eq "$UNFIT" ] || exit 1
  [ "${CI:-}" != true ] || fail "CI=true requires root, the kernel features and the packages that are missing above"
  [ -n "${QUORATE_TEST_PARTIAL:-}" ] || say "running the tests that this machine supports; the summary lists the others"
  export QUORATE_TEST_PARTIAL=1
}

# provide SELECTION...: makes what the pending tests need, and compiles their packages meanwhile.
provide() {
  local needs
  needs=$("$BIN/testrun" needs "$@")
  { read -ra targets; read -ra packages || true; } <<<"$needs"
  [ "${targets[*]}" != "$provided" ] || return 0
  provided=${targets[*]}

  [[ " $provided " != *" build "* ]] || if_possible together hack/setup.sh hack/build.sh
  if_possible hack/setup.sh
  [[ " $provided " != *" prometheus "* ]] || if_possible hack/prometheus.sh
  [ -z "${QUORATE_TEST_PARTIAL:-}" ] || mapfile -t targets < <(printf '%s\n' "${targets[@]}" | grep -xE 'controlplane|helm')
  say "setting up, and compiling the tests"
  together 'make --silent -o build -o setup setup-if-possible "${targets[@]}"' \
    'GOGC=off GOMEMLIMIT=1GiB nice go list -e -test -export "${packages[@]}" ./hack/internal/testrun >/dev/null'
}

if [[ $command != run && $command != search ]]; then
  build_runner
  exec "$BIN/testrun" "$command" "$@"
fi

unset QUORATE_TEST_PARTIAL
find_root || true # the preflight reports it
if_possible hack/preflight.sh test
if_possible hack/setup.sh ca-certificates:/etc/ssl/certs/ca-certificates.crt # for Go's downloads
build_runner

# The set-up can replace a helper program. That voids more results, and their tests can need more.
provided=
provide "$@"
provide "$@"
"${as_root[@]}" find "$QUORATE_RESULTS" -mindepth 1 -maxdepth 1 ! -name durations -mtime +60 -exec rm -rf {} + 2>/dev/null || true
exec "${as_root[@]}" "$BIN/testrun" "$command" "$@"
