apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata:
  name: files
  namespace: demo
spec:
  clusterName: demo
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata:
  name: files-disk
  namespace: demo
spec:
  groupName: files
  possibleOwners:
  - node-a
  - node-b
  replicatedDisk:
    device: /dev/disk/by-id/wwn-0x9
    fsType: ext4
    minor: 1
    mountPath: /srv/quorate/files
    options:
    - nosuid
    - nodev
    port: 7789
  type: ReplicatedDisk
