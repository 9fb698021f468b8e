# shellcheck shell=bash
# Stages of hack/test.sh that test the PostgreSQL type against real servers. They need root and make build, but no lab.

# server_tests [FLAG...]: runs the tests in parallel, with their databases on a private tmpfs. They kill processes and
# never cut the power, so flushes to a disk would only cost time.
server_tests() {
  # A test mostly waits, and its three servers take up to about 1 GiB.
  local parallel=$((4 * $(nproc))) free_gib
  free_gib=$(awk '$1 == "MemAvailable:" { print int($2 / 2^20) }' /proc/meminfo)
  ((parallel <= free_gib)) || parallel=$((free_gib > 0 ? free_gib : 1))
  local in_memory='mount -t tmpfs -o size=100% tmpfs /dev/shm && TMPDIR=/dev/shm exec "$@"'
  go_test -parallel "$parallel" -exec "unshare --mount --ipc sh -c '$in_memory' sh" "$@" \
    ./test/e2e/replicated/postgres/servers
}

# next_postgresql installs a newer major version for the upgrade tests, which skip without it. Debian has only one.
# It is outside the tool cache, because the user postgres has to read it, also on the hosts of a lab.
next_postgresql() {
  local prefix=/usr/local/lib/quorate-postgresql-18
  [ -z "${QUORATE_POSTGRESQL_NEXT_BIN:-}" ] && command -v micromamba >/dev/null || return 0
  [ -x "$prefix/bin/pg_upgrade" ] ||
    "${as_root[@]}" "$(command -v micromamba)" create --yes --quiet --prefix "$prefix" \
      --override-channels --channel conda-forge postgresql=18
  export QUORATE_POSTGRESQL_NEXT_BIN=$prefix/bin
}

stage_postgres_servers() {
  next_postgresql
  server_tests
}

# Without synchronous replication, or without the comparison before a promotion, a failover must lose a commit.
stage_postgres_mutants() { required=TestMutation server_tests -tags "$MUTANT_TAGS" -run '^TestMutation$'; }

stage_generated_faults() { required=TestGeneratedFaults server_tests -run '^TestGeneratedFaults$'; }
