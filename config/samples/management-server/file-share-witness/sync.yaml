# A job that copies the management server's data and configuration to a second disk of its group. Both hosts need the Debian
# package rsync. rsync copies file by file: for a real database, copy a dump instead of the live files.
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: management-copy, namespace: demo}
spec:
  groupName: management
  type: LoopbackDisk
  loopbackDisk: {file: /array/disk-3.img, size: 64Mi, fsType: ext4, mountPath: /srv/quorate/management-copy}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: management-sync, namespace: demo}
spec:
  groupName: management
  type: GenericApplication
  # The dependency on the database keeps the job from copying a host's old configuration before the checkpoint is restored.
  dependsOn: [{name: management-database}, {name: management-copy}]
  # A failing copy must not move the management server.
  restart: {policy: RestartNoFailover}
  genericApplication:
    workingDir: /srv/quorate/management-copy
    # rsync exits with 24 if a file disappears during the copy.
    command:
    - /bin/sh
    - -ec
    - |
      while :; do
        rsync --archive --delete /srv/quorate/management/data /etc/management . || [ $? = 24 ]
        sync -f .
        touch .synced
        sleep 2
      done
    health:
      # If the last copy is more than a minute old, the job has hung.
      isAlive:
        exec: {command: [/bin/sh, -c, 'test -n "$(find /srv/quorate/management-copy/.synced -mmin -1)"']}
