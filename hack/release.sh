#!/usr/bin/env bash
# Usage: TAG=v1.2.3 hack/release.sh check|sign|publish|all
# The steps of a release (docs/development/releasing.md). RELEASE_KEY and APT_KEY hold the text of the private keys.
# REHEARSAL=DIRECTORY takes the public keys from there, builds the repositories there, and uploads nothing.
. "$(dirname "$0")/env.sh"
cd "$ROOT"
export -n RELEASE_KEY APT_KEY # the tools that this script runs do not inherit them

public_key=${REHEARSAL:-packaging}/release-key.pem
apt_key=${REHEARSAL:-packaging}/apt-key.asc
[ -z "${REHEARSAL:-}" ] || export PUBLIC=$REHEARSAL/public APT_PUBLIC_KEY=$apt_key
guide=docs/development/releasing.md

# notes: prints the release's section of the changelog. Relative links would not work on a release page.
notes() {
  awk -v heading="## $TAG" '/^## / { inside = ($0 == heading); next } inside' CHANGELOG.md |
    sed -E "s|\]\(([^):]+)\)|](https://github.com/${GH_REPO:-quorate/quorate}/blob/$TAG/\1)|g"
}

check() {
  local source changes chart=charts/quorate/Chart.yaml
  # No pre-releases: GitHub replaces the ~ in their packages' names, and SHA256SUMS would no longer cover them.
  [[ ${TAG:-} =~ ^v[0-9]+\.[0-9]+\.[0-9]+$ ]] || fail "TAG=${TAG:-} is not a release: use a form such as TAG=v1.2.3"
  source="$(<pkg/version/VERSION)"
  [ "$TAG" = "$source" ] || fail "the tag is $TAG, but pkg/version/VERSION has $source: see $guide"
  changes="$(git status --porcelain)"
  [ -z "$changes" ] || fail "commit or remove these changes:"$'\n'"$changes"
  [ "$VERSION" = "$TAG" ] || fail "VERSION=$VERSION differs from the tag $TAG: unset it"
  [ "$(git rev-parse --verify --quiet "refs/tags/$TAG^{commit}")" = "$(git rev-parse HEAD)" ] ||
    fail "the tag $TAG does not name this commit: check it out, or, unless it is pushed, run git tag -f $TAG"
  [ "$(grep -cxF -e "version: ${TAG#v}" -e "appVersion: $TAG" $chart)" = 2 ] ||
    fail "$chart does not have the version $TAG: run make generate"
  [ -n "$(notes)" ] || fail "CHANGELOG.md has no text under '## $TAG': rename its unreleased section to exactly that"
  [ -s "$public_key" ] || fail "$public_key is missing: create the signing key as $guide describes"
}

check_key() {
  local public
  [ -n "${RELEASE_KEY:-}" ] || fail "RELEASE_KEY is empty: set it to the text of the private key"
  public="$(printf '%s\n' "$RELEASE_KEY" | openssl pkey -passin pass: -pubout)" ||
    fail "openssl cannot read RELEASE_KEY: set it to the text of a PEM key without a passphrase"
  [ "$public" = "$(openssl pkey -pubin -in "$public_key")" ] || fail "RELEASE_KEY is not the private key of $public_key"
}

# check_artifacts: unlike sha256sum --check, this also finds files that have no checksum.
check_artifacts() {
  [ -e "dist/quorate-${TAG#v}.tgz" ] || fail "dist/ does not have the artifacts of $TAG: run make dist"
  checksums dist | diff dist/SHA256SUMS - >&2 || fail "the files in dist/ do not match SHA256SUMS: run make dist"
}

check_signature() {
  openssl dgst -sha256 -verify "$public_key" -signature dist/SHA256SUMS.sig dist/SHA256SUMS ||
    fail "dist/SHA256SUMS has no valid signature: run make release-sign"
}

sign() {
  check_key
  check_artifacts
  openssl dgst -sha256 -sign <(printf '%s\n' "$RELEASE_KEY") -out dist/SHA256SUMS.sig dist/SHA256SUMS
  check_signature
}

publish() {
  check_artifacts
  check_signature
  if [ -n "${REHEARSAL:-}" ]; then
    say "the rehearsal of $TAG has passed, and ends before the upload"
    return
  fi
  notes | gh release create "$TAG" --verify-tag --title "Quorate $TAG" --notes-file - dist/*
}

# build_repositories: a project without a key for apt publishes only the GitHub release.
build_repositories() {
  if [ ! -s "$apt_key" ]; then
    say "$apt_key is missing, so the repositories and the site are left out: see $guide"
    return
  fi
  make --no-print-directory public-tools
  APT_KEY="$APT_KEY" hack/public.sh
}

all() {
  check_key
  [ ! -s "$apt_key" ] || [ -n "${APT_KEY:-}" ] || fail "APT_KEY is empty: set it to the text of the private key of $apt_key"
  hack/test.sh status || fail "a release needs the gate to pass: run make test-full"
  make --no-print-directory release-tools verify vulncheck dist
  check
  sign
  build_repositories
  publish
}

[[ ${1:-} =~ ^(check|sign|publish|all)$ ]] || fail "usage: TAG=v1.2.3 hack/release.sh check|sign|publish|all"
check
[ "$1" = check ] || "$1"
