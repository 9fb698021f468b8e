#!/usr/bin/env bash
# Runs golangci-lint: conda-forge's build, because compiling it takes minutes. Without micromamba, it builds hack/lint.
. "$(dirname "$0")/env.sh"
. "$ROOT/hack/packaged.sh"
cd "$ROOT"

if [ "${QUORATE_TOOLS:-}" != source ] && unpack_conda golangci-lint 2.12 3; then
  linter=$TOOL_CACHE/conda/golangci-lint-2.12-3/bin/golangci-lint
else
  build_tool "$ROOT/hack/lint" github.com/golangci/golangci-lint/v2/cmd/golangci-lint golangci-lint
  linter=$BIN/golangci-lint
fi

# With an empty cache the linter analyses every dependency. It runs faster when it collects garbage less often.
GOGC="${GOGC:-300}" GOMEMLIMIT="${GOMEMLIMIT:-6GiB}" "$linter" run --timeout 0 "$@"
