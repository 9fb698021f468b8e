#!/usr/bin/env bash
# Usage: hack/race-agent.sh TEST_BINARY [ARGUMENT...]
# For go test -exec: runs lab tests with the agent bin/race/quorate-agent, and fails if that reports a data race.
. "$(dirname "$0")/env.sh"

logs="$(mktemp -d)"
trap 'rm -rf "$logs"' EXIT
status=0
QUORATE_BIN="$BIN/race" QUORATE_LOGS="$logs" "$@" || status=$?
compgen -G "$logs/*/node-a/agent.log" >/dev/null || fail "the tests left no agent log to search for data races"
if grep -rh -A 60 'WARNING: DATA RACE' "$logs"; then fail "an agent reported a data race"; fi
exit "$status"
