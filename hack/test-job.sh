#!/usr/bin/env bash
# Usage: hack/test-job.sh BED COMMAND [PACKAGE...]
# Runs the command of a row of hack/tests.txt for the runner, which sets JOB to the job's directory.
set -euo pipefail

# With --exec, go test starts a test binary through this script, in the directory of its package.
if [ "$1" = --exec ]; then
  own=$JOB/${PWD#"$ROOT"/}
  exec "${@:2}" "-test.run=$(<"$own/tests")" "-test.testlogfile=$own/opened"
fi

export ROOT=$PWD PATH=$PATH:/usr/sbin:/sbin QUORATE_TEST_FULL=1 QUORATE_LOGS=${QUORATE_LOGS:-$JOB}
BIN=$ROOT/bin
packages=("${@:3}")

# short COMMAND...: leaves out the long tests, and the long cases of the others.
short() { QUORATE_TEST_FULL='' "$@"; }

# go_test [FLAG...]: the linter runs go vet. The compiler and the linker yield to running tests, and collect garbage only
# when they must. The variable "through" names a program that starts each test binary.
go_test() {
  go test -json -vet=off -count=1 -timeout "${TIMEOUT:-$limit}" -toolexec 'nice env GOGC=off GOMEMLIMIT=1GiB' \
    -exec "'$ROOT/hack/test-job.sh' --exec ${through:-}" "${packages[@]}" "$@"
}

# many [FLAG...]: most tests on the real kernel wait, so more packages run at once than there are cores.
many() { go_test -p $(($(nproc) + 2)) "$@"; }

mutants() { "$@" -tags grpcnotrace,gomailnotpl,mutation; }

race() { CGO_ENABLED=1 "$@" -race; }

in_guest() {
  local tests
  tests=$(find "$JOB" -name tests -exec cat {} \; -printf '|')
  "$BIN/quorate-vm" test --json --limit "${TIMEOUT:-$limit}" --run "${tests%|}" "$@" "${packages[@]}"
}

# next_postgresql COMMAND...: the upgrade tests skip without the newer major version that make next-postgresql installs.
next_postgresql() {
  [ ! -d "$BIN/next-postgresql" ] ||
    export QUORATE_POSTGRESQL_NEXT_BIN=${QUORATE_POSTGRESQL_NEXT_BIN:-$(realpath "$BIN/next-postgresql")}
  "$@"
}

# in_memory [FLAG...]: runs PostgreSQL tests in parallel, with their databases on a private tmpfs. They kill processes
# and never cut the power, so flushes to a disk would only cost time.
in_memory() {
  # A test mostly waits, and its three servers take up to about 1 GiB.
  local parallel=$((4 * $(nproc))) free_gib
  free_gib=$(awk '$1 == "MemAvailable:" { print int($2 / 2^20) }' /proc/meminfo)
  ((parallel <= free_gib)) || parallel=$((free_gib > 0 ? free_gib : 1))
  local private='mount -t tmpfs -o size=100% tmpfs /dev/shm && TMPDIR=/dev/shm exec "$@"'
  through="unshare --mount --ipc sh -c '$private' sh" go_test -parallel "$parallel" "$@"
}

# under_load: keeps every core busy until the job ends. Each loop has a session of its own, because the kernel divides
# the processor between sessions.
under_load() {
  for _ in $(seq "$(nproc)"); do
    setsid bash -c "while kill -0 $$; do :; done" >/dev/null 2>&1 &
  done
}

# The runner holds this script's input open. Once it closes, also because the runner was killed, the job's processes
# are killed. Each lab then removes itself, because its owner has ended.
exec 3<&0 </dev/null
{ read -r -u 3 || kill -KILL 0; } >/dev/null 2>&1 &
exec 3<&-
[ -n "${QUORATE_KEEP:-}" ] || export QUORATE_LAB_OWNER=$$

limit=60m
if [ "$1" = cpu ]; then
  # These jobs get only the time that the others leave, and run faster when they collect garbage less often.
  renice -n 19 $$ >/dev/null
  echo 19 2>/dev/null >/proc/self/autogroup || true
  export GOGC=800 GOMEMLIMIT=1GiB
  limit=6h
fi
eval "$2"
