#!/usr/bin/env bash
# Links the programs of a newer major version of PostgreSQL as bin/next-postgresql, for the tests of pg_upgrade. Debian has
# only one version, so without micromamba those tests are left out. The programs are outside the tool cache, because the user
# postgres has to read them, also on the hosts of a lab.
. "$(dirname "$0")/env.sh"

prefix=/usr/local/lib/quorate-postgresql-18
if [ ! -x "$prefix/bin/pg_upgrade" ]; then
  command -v micromamba >/dev/null && find_root || exit 0
  "${as_root[@]}" "$(command -v micromamba)" create --yes --quiet --prefix "$prefix" \
    --override-channels --channel conda-forge postgresql=18
fi
mkdir -p "$BIN"
ln -sfn "$prefix/bin" "$BIN/next-postgresql"
