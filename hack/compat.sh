#!/usr/bin/env bash
# Checks this tree against the release in test/compat/release.txt (docs/reference/compatibility.md).
#   compat.sh         everything
#   compat.sh api     only the exported Go API; the other checks are ordinary Go tests
#   compat.sh freeze  makes HEAD the release and writes its samples (as root: it runs a lab)
. "$(dirname "$0")/env.sh"
cd "$ROOT"
export QUORATE_BIN="${QUORATE_BIN:-$BIN}" KUBEBUILDER_ASSETS="${KUBEBUILDER_ASSETS:-$BIN/controlplane}"

git() { command git -c 'safe.directory=*' "$@"; }
mapfile -t codecs < <(find ./cmd ./pkg -name frozen_test.go -printf '%h\n' | sort)
work="$(mktemp -d)"
trap 'rm -rf "$work"' EXIT

check_api() {
  local release module released changes
  release="$(cat test/compat/release.txt)"
  module="$(go list -m)"
  git cat-file -e "$release^{commit}" || fail "this clone lacks the released commit $release: run git fetch --unshallow"
  build_tool "$ROOT/hack/apidiff" golang.org/x/exp/cmd/apidiff apidiff
  # Export data depends on the versions of Go and apidiff, so it is cached beside the tool.
  released="$(dirname "$(readlink "$BIN/apidiff")")/$release.api"
  if [ ! -s "$released" ]; then
    say "reading the Go API of ${release:0:7} (once)"
    git archive "$release" | tar -x -C "$work"
    (cd "$work" && "$BIN/apidiff" -m -w "$released.$$" "$module")
    mv "$released.$$" "$released"
  fi
  "$BIN/apidiff" -m -w "$work/current.api" "$module"
  # apidiff exits with 0 whatever it finds.
  changes="$("$BIN/apidiff" -m -incompatible "$released" "$work/current.api" 2>"$work/log")" || fail "apidiff: $(cat "$work/log")"
  # The functional levels are constants whose documented purpose is to grow.
  changes="$(sed -E '/^- \.\/pkg\/version\.(Lowest)?Level: value changed from [0-9]+ to [0-9]+$/d' <<<"$changes")"
  [ -z "$changes" ] || fail "the Go API is incompatible with ${release:0:7}:"$'\n'"$changes"
  say "the Go API is compatible with ${release:0:7}"
}

case "${1:-all}" in
api) check_api ;;
all)
  failed=0
  go test -run '^TestFrozen' "${codecs[@]}" || failed=1
  go test -count=1 ./test/compat || failed=1
  check_api
  exit "$failed"
  ;;
freeze)
  [ -z "$(git status --porcelain)" ] || fail "commit your changes first: samples must come from the released commit"
  QUORATE_FREEZE="$ROOT/test/compat/testdata/$(git rev-parse --short=7 HEAD)" go test -count=1 -run '^TestFrozen' "${codecs[@]}" ./test/compat
  git rev-parse HEAD >test/compat/release.txt
  ;;
*) fail "usage: hack/compat.sh [api|freeze]" ;;
esac
