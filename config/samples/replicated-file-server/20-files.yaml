# An NFS share on a disk that DRBD mirrors. Each host needs the Debian packages drbd-utils, nfs-ganesha and nfs-ganesha-vfs, with
# their own services disabled, and a blank partition of the same size with the label quorate-files.
#
#   mount -t nfs4 10.77.2.190:/data /mnt
#
# Give the directory to its users with chown on the host that runs the group; root on a client is squashed.
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: files, namespace: demo}
spec:
  clusterName: demo
  preferredOwners: [node-a, node-b]
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: files-disk, namespace: demo}
spec:
  groupName: files
  type: ReplicatedDisk
  possibleOwners: [node-a, node-b]
  replicatedDisk:
    device: /dev/disk/by-partlabel/quorate-files
    minor: 1
    port: 7789
    network: hb
    fsType: ext4
    mountPath: /srv/quorate/files
    options: [nosuid, nodev]
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: files-ip, namespace: demo}
spec:
  groupName: files
  type: IPAddress
  ipAddress: {network: lan, address: 10.77.2.190/24, tickleACKs: true}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: files-name, namespace: demo}
spec:
  groupName: files
  type: NetworkName
  dependsOn: [{name: files-ip}]
  networkName: {name: files}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: files-data, namespace: demo}
spec:
  groupName: files
  type: FileShare
  dependsOn: [{name: files-disk}, {name: files-name}]
  fileShare:
    protocol: NFS
    path: /srv/quorate/files/data
    shareName: data
    clients: [{client: 10.77.2.0/24}]
    nfs: {leaseSeconds: 10} # after a failover, clients wait at most this long for others to reclaim their locks
