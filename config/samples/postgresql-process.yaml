# PostgreSQL as a process that Quorate supervises, on a shared disk, at an address of its own: on the demo's cluster,
# `kubectl apply -f config/samples/postgresql-process.yaml`. postgresql-ocf.yaml is the same with a resource agent of Pacemaker's.
#
# Every host needs the Debian package postgresql of the same major version, without a cluster of its own: write
# `create_main_cluster = false` to /etc/postgresql-common/createcluster.d/quorate.conf before it is installed. The user postgres must have
# the same number on all hosts, as the disk knows it by that.
#
# The database is made when the disk is online for the first time. Then give it a role with a password, on the owner:
#   setpriv --reuid=postgres --regid=postgres --clear-groups psql -h /srv/quorate/orders/run
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: orders, namespace: demo}
spec:
  clusterName: demo
  description: Orders database
  preferredOwners: [node-a, node-b, node-c]
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: orders-disk, namespace: demo}
spec:
  groupName: orders
  type: LoopbackDisk
  loopbackDisk: {file: /array/disk-4.img, size: 512Mi, fsType: ext4, mountPath: /srv/quorate/orders}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: orders-ip, namespace: demo}
spec:
  groupName: orders
  type: IPAddress
  ipAddress: {network: lan, address: 10.77.2.121/24}
---
# Makes the database if there is none, in a directory that gets its name when all of it is on the disk. It also removes what a dead host's
# server has left of its process id: here that number may be another process, for which a server would take it and refuse to start. Nobody
# else can be at work on the data: the disk is this host's.
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: orders-prepare, namespace: demo}
spec:
  groupName: orders
  type: GenericApplication
  dependsOn: [{name: orders-disk}]
  genericApplication:
    mode: OneShot
    workingDir: /srv/quorate/orders
    command:
    - /bin/sh
    - -ec
    - |
      rm -f data/postmaster.pid run/.s.PGSQL.*
      test ! -e data || exit 0
      rm -rf new
      install -d -o postgres -g postgres -m 0700 new run
      setpriv --reuid=postgres --regid=postgres --clear-groups /usr/lib/postgresql/15/bin/initdb --no-sync --data-checksums \
        --encoding=UTF8 --locale=C.UTF-8 --auth-local=peer --auth-host=scram-sha-256 -D new
      cat >> new/postgresql.conf <<'CONF'
      listen_addresses = '10.77.2.121'
      unix_socket_directories = '/srv/quorate/orders/run'
      # Without these, what was acknowledged is lost with its host. They are the defaults.
      fsync = on
      synchronous_commit = on
      full_page_writes = on
      # The disk is small.
      min_wal_size = 32MB
      max_wal_size = 128MB
      CONF
      echo 'host all all 10.77.2.0/24 scram-sha-256' >> new/pg_hba.conf
      sync -f new
      mv new data
      sync -f .
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: orders-postgres, namespace: demo}
spec:
  groupName: orders
  type: GenericApplication
  dependsOn: [{name: orders-prepare}, {name: orders-ip}]
  isAliveInterval: 10s
  genericApplication:
    mode: Daemon
    user: postgres
    command: [/usr/lib/postgresql/15/bin/postgres, -D, /srv/quorate/orders/data]
    # SIGINT is PostgreSQL's fast shutdown: clients are cut off, and nothing is to be recovered at the next start.
    stop: {signal: SIGINT, timeout: 60s}
    health:
      looksAlive:
        tcp: {host: 10.77.2.121, port: 5432}
      isAlive:
        exec:
          command:
          - /usr/lib/postgresql/15/bin/psql
          - -XAtq
          - --host=/srv/quorate/orders/run
          - --command=SELECT 1
