#!/usr/bin/env bash
# Runs golangci-lint: a packaged build if there is one, because compiling it takes minutes, and otherwise that of hack/lint.
. "$(dirname "$0")/env.sh"
. "$ROOT/hack/packaged.sh"
cd "$ROOT"

source_build=("$ROOT/hack/lint" github.com/golangci/golangci-lint/v2/cmd/golangci-lint golangci-lint "-s -w")
download=yes
[ ! -x "$(tool_path "${source_build[@]}")" ] || download=no
if [ "${QUORATE_TOOLS:-}" = source ] || ! linter=$(obtain_program golangci-lint 2.12 3); then
  build_tool "${source_build[@]}"
  linter=$BIN/golangci-lint
fi

# With an empty cache the linter analyses every dependency. It runs faster when it collects garbage less often.
GOGC="${GOGC:-300}" GOMEMLIMIT="${GOMEMLIMIT:-6GiB}" "$linter" run --timeout 0 "$@"
