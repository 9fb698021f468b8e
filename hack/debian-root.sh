# shellcheck shell=bash
# Builds Debian root file systems, for the lab's systemd hosts and for make test-fresh.

suite=bookworm

# build_debian_root DIRECTORY [OPTION of mmdebstrap...]: call find_root first.
build_debian_root() {
  local file sources=()
  "$ROOT/hack/setup.sh" mmdebstrap:/usr/bin/mmdebstrap debian-archive-keyring:/usr/share/keyrings/debian-archive-keyring.gpg
  # Use this machine's Debian mirror if it has one, and mmdebstrap's default otherwise.
  for file in /etc/apt/sources.list.d/debian.sources /etc/apt/sources.list; do
    if grep -qswE 'bookworm|trixie' "$file"; then
      sources=("$1.${file##*.}")
      sed -E "s/\b(bookworm|trixie)\b/$suite/g" "$file" >"${sources[0]}"
      break
    fi
  done
  # A mount namespace of its own, so that an interrupted build leaves nothing mounted.
  "${as_root[@]}" unshare --mount mmdebstrap "${@:2}" "$suite" "$1" "${sources[@]}" >"$1.log" 2>&1 ||
    { tail -n 20 "$1.log" >&2; fail "mmdebstrap failed: is the Debian mirror reachable?"; }
}
