#!/usr/bin/env bash
# Usage: hack/build.sh [PACKAGE...]
# Builds the binaries into bin/, by default all of them. It installs nothing and needs no root.
. "$(dirname "$0")/env.sh"
cd "$ROOT"
require_go

# go build names each binary for its directory, and skips those that are up to date.
built="$BIN/.build"
mkdir -p "$built"
[ $# -gt 0 ] || set -- ./cmd/... ./test/visits ./test/bench/quorate-bench
build_programs "$VERSION" "$built/" "$@" ||
  fail "the build failed: see the messages above"
for pair in agent:quorate-agent onhost:quorate-on-host manager:quorate-manager lab:quorate-lab visits:quorate-visits \
  kubectl-quorate:kubectl-quorate quorate:quorate arbiter:quorate-arbiter quorate-bench:quorate-bench; do
  [ -e "$built/${pair%:*}" ] || continue
  [ "$built/${pair%:*}" -ef "$BIN/${pair#*:}" ] || ln -f "$built/${pair%:*}" "$BIN/${pair#*:}"
done
ln -sf kubectl-quorate "$BIN/quoratectl"
install -m 755 cmd/kubectl-quorate/kubectl_complete-quorate "$BIN/"
