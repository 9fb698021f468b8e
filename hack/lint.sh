#!/usr/bin/env bash
# Runs golangci-lint, built once from its Go module.
. "$(dirname "$0")/env.sh"
cd "$ROOT"
build_tool "$ROOT/hack/lint" github.com/golangci/golangci-lint/v2/cmd/golangci-lint golangci-lint
# With an empty cache the linter analyses every dependency. It runs faster when it collects garbage less often.
GOGC="${GOGC:-300}" GOMEMLIMIT="${GOMEMLIMIT:-6GiB}" "$BIN/golangci-lint" run --timeout 0 "$@"
