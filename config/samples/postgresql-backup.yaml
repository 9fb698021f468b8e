# WAL archiving, daily backups and point-in-time restore with pgBackRest, for the database of postgresql-replicated.yaml.
# Apply that sample first, then this one, which replaces its Resource bookings-db. archive_mode needs a restart, so move the group
# once the standbys have restarted. To restore:
#   kubectl quorate restore-database bookings-db --to "2026-05-01 14:00:00+02" -n demo --accept-data-loss
#
# Every host needs the Debian package pgbackrest, and must reach the same repository: here /mnt/backup, writable by the user postgres.
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: bookings-db, namespace: demo}
spec:
  groupName: bookings
  type: PostgreSQL
  possibleOwners: [node-a, node-b, node-c] # each keeps a copy
  postgreSQL:
    version: 15
    dataDirectory: /srv/quorate/local/bookings
    port: 5433 # Debian's package starts a server of its own on 5432
    clients: [10.77.2.0/24]
    users:
    - name: bookings
      passwordSecretKeyRef: {name: bookings-password, key: password}
    databases:
    - {name: bookings, owner: bookings}
    restore:
      baseBackupCommand: >-
        pgbackrest --stanza=bookings --repo1-path=/mnt/backup --pg1-path="$PGDATA" --log-level-file=off
        --type=time --target="$QUORATE_RESTORE_TIME" restore
      walCommand: pgbackrest --stanza=bookings --repo1-path=/mnt/backup --pg1-path="$PWD" archive-get %f %p
    parameters:
    - {name: archive_mode, value: "on"}
    - {name: archive_timeout, value: 5min} # if all hosts are lost, so are the commits of at most this time
    - name: archive_command
      value: pgbackrest --stanza=bookings --repo1-path=/mnt/backup --pg1-path="$PWD" --compress-type=lz4 archive-push %p
    # These four are for the demo's small disks. Remove them in production.
    - {name: min_wal_size, value: 32MB}
    - {name: max_wal_size, value: 128MB}
    - {name: wal_keep_size, value: 64MB}
    - {name: max_slot_wal_keep_size, value: 256MB}
---
# The schedule runs wherever the primary is. The time of the last backup is kept in the repository, so a move neither repeats nor skips
# one. A backup that fails makes this resource fail, which status reports, but does not move the database.
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: bookings-backup, namespace: demo}
spec:
  groupName: bookings
  type: GenericApplication
  dependsOn: [{name: bookings-db}]
  restart: {policy: RestartNoFailover}
  retryPeriodOnFailure: 15m
  genericApplication:
    mode: Daemon
    user: postgres
    command:
    - /bin/sh
    - -ec
    - |
      stamp=/mnt/backup/bookings.last-backup # delete it for a backup now
      socket=$(dirname /run/quorate-postgresql/*/socket/.s.PGSQL.5433)
      run() {
        pgbackrest --stanza=bookings --repo1-path=/mnt/backup --log-level-file=off \
          --pg1-path=/srv/quorate/local/bookings --pg1-socket-path="$socket" --pg1-port=5433 "$@"
      }
      while sleep 10; do
        if [ -z "$(find $stamp -mmin -1440 2>/dev/null)" ]; then
          run stanza-create
          run --type=full --start-fast --compress-type=lz4 --repo1-retention-full=7 backup
          touch $stamp
        fi
      done
