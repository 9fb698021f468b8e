#!/usr/bin/env bash
# Usage: hack/test-short.sh [STAGE...]
# This is make test. It sets up what it can. Without root, a kernel feature or apt, it runs the tests that need none of them.
. "$(dirname "$0")/env.sh"
cd "$ROOT"

# if_possible COMMAND...: if the machine is unfit for the command, tests may skip for what they need.
if_possible() {
  "$@" && return
  [ $? -eq "$UNFIT" ] || exit 1
  [ -n "${QUORATE_TEST_PARTIAL:-}" ] || say "running the tests that this machine supports; the summary lists the others"
  export QUORATE_TEST_PARTIAL=1
}

# compile [STAGE...]: builds the programs. Before a whole run, it also compiles tests; the stages report their errors.
compile() {
  hack/build.sh ./cmd/... ./test/visits || return
  [ $# -eq 0 ] || return 0
  say "compiling the tests"
  go list -e -test -export ./controllers/... ./internal/... ./pkg/... >/dev/null
}

# install_and_compile [STAGE...]: does both at once. A background job would ignore Ctrl-C, but a pipeline does not.
install_and_compile() { hack/setup.sh >&3 3>&- | compile "$@"; } 3>&1

unset QUORATE_TEST_PARTIAL
hack/test.sh --check "$@"
find_root || true # the preflight reports it
if_possible hack/preflight.sh test
if_possible hack/setup.sh ca-certificates:/etc/ssl/certs/ca-certificates.crt # for Go's downloads
if_possible install_and_compile "$@"
hack/controlplane.sh helm
if_possible hack/prometheus.sh
hack/test.sh "$@"
