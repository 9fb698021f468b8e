# An application with its own lock manager runs on every node, and all its instances write to one raw disk.
# Replace the device and the command. The Cluster must allow PhysicalDisk and the device. See docs/resources/shared-writers.md.
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: ledger, namespace: demo}
spec:
  clusterName: demo
  mode: LoadBalanced
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: ledger-disk, namespace: demo}
spec:
  groupName: ledger
  type: PhysicalDisk
  physicalDisk:
    device: /dev/disk/by-id/wwn-0x60014051ed6e20000000000000000000
    sharedWriters: true
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: ledger-server, namespace: demo}
spec:
  groupName: ledger
  type: GenericApplication
  dependsOn: [{name: ledger-disk}]
  clusterAware: {}
  genericApplication:
    command: [/usr/local/bin/ledger, /dev/disk/by-id/wwn-0x60014051ed6e20000000000000000000]
