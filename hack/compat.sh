#!/usr/bin/env bash
# Compares this tree with the releases in test/compat/releases.txt (docs/reference/compatibility.md).
#   compat.sh                          everything, like make test-compat
#   compat.sh api [VERSION]            only the exported Go API; the other checks are ordinary Go tests
#   compat.sh freeze VERSION [COMMIT]  records COMMIT (default: HEAD) as a release, and writes its samples (as root: it runs a lab)
. "$(dirname "$0")/env.sh"
cd "$ROOT"
export QUORATE_BIN="${QUORATE_BIN:-$BIN}" KUBEBUILDER_ASSETS="${KUBEBUILDER_ASSETS:-$BIN/controlplane}"

git() { command git --git-dir="$ROOT/.git" "$@"; }
releases=test/compat/releases.txt
module="$(go list -m)"
work="$(mktemp -d)"
trap 'rm -rf "$work"' EXIT

check_api() {
  local version=$1 commit released changes
  commit="$(awk -v version="$version" '$1 == version { print $2 }' $releases)"
  [ -n "$commit" ] || fail "$releases has no release $version"
  if ! git cat-file -e "$commit^{commit}" 2>/dev/null; then
    echo "SKIP: needs the git history of $version"
    return
  fi
  build_tool "$ROOT/hack/apidiff" golang.org/x/exp/cmd/apidiff apidiff
  # Export data depends on the versions of Go and apidiff, so it is cached beside the tool.
  released="$(dirname "$(readlink "$BIN/apidiff")")/$commit.api"
  if [ ! -s "$released" ]; then
    say "reading the Go API of $version (once)"
    git archive --prefix="$version/" "$commit" | tar -x -C "$work"
    (cd "$work/$version" && "$BIN/apidiff" -m -w "$released.$$" "$module")
    mv "$released.$$" "$released"
  fi
  "$BIN/apidiff" -m -w "$work/current.api" "$module"
  # apidiff exits with 0 whatever it finds.
  changes="$("$BIN/apidiff" -m -incompatible "$released" "$work/current.api" 2>"$work/log")" || fail "apidiff: $(cat "$work/log")"
  # The functional levels are constants whose documented purpose is to grow.
  changes="$(sed -E '/^- \.\/pkg\/version\.(Lowest)?Level: value changed from [0-9]+ to [0-9]+$/d' <<<"$changes")"
  [ -z "$changes" ] || fail "the Go API is incompatible with $version:"$'\n'"$changes"
  say "the Go API is compatible with $version"
}

freeze() {
  local version=$1 commit changed samples=test/compat/testdata
  [[ $version =~ ^v[0-9]+\.[0-9]+\.[0-9]+$ ]] || fail "name the release, as in: hack/compat.sh freeze v1.2.0"
  [ "$(id -u)" -eq 0 ] || fail "run this as root: some samples come from a lab"
  commit="$(git rev-parse --verify "$2^{commit}")"
  if grep -qwF -e "$version" -e "$commit" $releases; then fail "$releases already lists $version or its commit"; fi
  changed="$(git diff --name-only "$commit" -- api charts cmd config controllers internal pkg go.mod \
    ':!*_test.go' ':!*/testdata/*' ':!internal/testsupport/frozen')"
  [ -z "$changed" ] || fail "samples must come from the released code, but these files differ from it:"$'\n'"$changed"
  # The gate fails if a test skips, which would leave a format without a sample.
  QUORATE_FREEZE="$work/samples" make --no-print-directory test-formats
  chmod -R a+rX "$work/samples"
  mv -T "$work/samples" "$samples/${commit:0:8}"
  rm -rf "$samples/unreleased"
  sed '/^$/,$d' test/compat/reviewed/v0.1.0.txt >"test/compat/reviewed/$version.txt"
  echo "$version $commit" >>$releases
}

case "${1:-all}" in
all) make --no-print-directory test-compat ;;
api) for version in ${2:-$(cut -d' ' -f1 $releases)}; do check_api "$version"; done ;;
freeze) freeze "${2:-}" "${3:-HEAD}" ;;
*) fail "usage: hack/compat.sh [api [VERSION] | freeze VERSION [COMMIT]]" ;;
esac
