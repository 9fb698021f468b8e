#!/usr/bin/env bash
# Puts prometheus and promtool into bin/, for the tests of metrics and alerts. Debian's package is only unpacked, into the cache of tools:
# installed, it would bring web libraries and start a server at every boot.
. "$(dirname "$0")/env.sh"

mkdir -p "$BIN"
if [ -x "$BIN/prometheus" ] && [ -x "$BIN/promtool" ]; then exit 0; fi
if command -v prometheus >/dev/null && command -v promtool >/dev/null; then
  ln -sfn "$(command -v prometheus)" "$BIN/prometheus"
  ln -sfn "$(command -v promtool)" "$BIN/promtool"
  exit 0
fi
if ! unpack_debian prometheus; then
  echo "missing: prometheus and promtool: put them on the PATH, or check that apt reaches Debian's packages" >&2
  exit "$UNFIT"
fi
out="$TOOL_CACHE/debian/prometheus/usr/bin"
ln -sfn "$out/prometheus" "$BIN/prometheus"
ln -sfn "$out/promtool" "$BIN/promtool"
