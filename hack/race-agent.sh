#!/usr/bin/env bash
# Usage: hack/race-agent.sh TEST_BINARY [ARGUMENT...]
#        hack/race-agent.sh --build
# For go test -exec: runs lab tests with the agent bin/race/quorate-agent, and fails if that reports a data race.
. "$(dirname "$0")/env.sh"

if [ "$1" = --build ]; then
  mkdir -p "$BIN/race"
  ln -f "$BIN"/{kubectl-quorate,quorate-{lab,manager,visits}} "$BIN/race/"
  CGO_ENABLED=1 go_build -race -ldflags "-s -w -X github.com/quorate/quorate/pkg/version.Version=$VERSION" \
    -o "$BIN/race/quorate-agent" "$ROOT/cmd/agent"
  exit
fi

logs="$(mktemp -d)"
trap 'rm -rf "$logs"' EXIT
status=0
QUORATE_BIN="$BIN/race" QUORATE_LOGS="$logs" "$@" || status=$?
compgen -G "$logs/*/node-a/agent.log" >/dev/null || fail "the tests left no agent log to search for data races"
if grep -rh -A 60 'WARNING: DATA RACE' "$logs"; then fail "an agent reported a data race"; fi
exit "$status"
