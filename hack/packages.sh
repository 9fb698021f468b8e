#!/usr/bin/env bash
# Usage: hack/packages.sh [DIRECTORY WORK]
# Builds the quorate and quorate-arbiter debs as make dist does, but only for this machine's architecture and uncompressed.
# They contain packaged builds of etcd and Kubernetes where those exist; QUORATE_TOOLS=source compiles a release's.
# They replace those in DIRECTORY, by default bin/packages. The binaries stay in WORK. Both paths are absolute.
. "$(dirname "$0")/env.sh"
cd "$ROOT"
. hack/dist-package.sh

directory="${1:-$BIN/packages}"
build_nfpm
if hack/controlplane.sh packaged; then packaged_control_plane="$BIN/controlplane"; fi
mkdir -p "$directory"
rm -f "$directory"/quorate{,-arbiter}_*.deb
COMPRESSION=none build_standalone "$VERSION" "$(go env GOHOSTARCH)" "${2:-$BIN/.build}" "$directory" deb
say "the packages are in ${directory#"$ROOT"/}"
