# A whole server in a container: systemd and all its files are on the group's disk, and it has its own address.
# Apply it to the demo cluster, put a root file system into /srv/quorate/intranet/rootfs on the group's owner, and then run
# `kubectl quorate online res/intranet-server -n demo`. See docs/resources/containers.md#whole-servers.
#
# Every host needs containerd, runc and a bridge on the network lan.
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: intranet, namespace: demo}
spec: {clusterName: demo, description: A whole server}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: intranet-disk, namespace: demo}
spec:
  groupName: intranet
  type: LoopbackDisk
  loopbackDisk: {file: /array/disk-3.img, size: 512Mi, fsType: ext4, mountPath: /srv/quorate/intranet, options: [nodev]}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: intranet-server, namespace: demo}
spec:
  groupName: intranet
  type: Container
  desiredState: Offline # until the disk has the files
  dependsOn: [{name: intranet-disk}]
  container:
    init: true
    mounts: [{disk: intranet-disk, subPath: rootfs, path: /}]
    network: Bridged
    address: 10.77.2.140/24
    isAlive: {exec: {command: [systemctl, is-active, multi-user.target]}}
