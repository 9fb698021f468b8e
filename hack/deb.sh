#!/usr/bin/env bash
# Packages the agent that make build has built as a deb for this machine's architecture, into dist/ or the directory that DIST names.
# VERSION defaults to the output of hack/version.sh. COMPRESSION=none is faster than the default, xz.
. "$(dirname "$0")/env.sh"
cd "$ROOT"
. hack/dist-package.sh

binary="${QUORATE_BIN:-$BIN}/quorate-agent"
[ -x "$binary" ] || fail "$binary is missing: run make build"
dist="${DIST:-$ROOT/dist}"
architecture="$(dpkg --print-architecture 2>/dev/null || go env GOHOSTARCH)"

build_nfpm
mkdir -p "$dist"
package="$(build_package quorate-agent deb "$VERSION" "$architecture" "$(realpath "$binary")" "$(realpath "$dist")")"
say "built $package"
