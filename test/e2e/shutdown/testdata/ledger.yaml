# An application that depends on a systemd unit, which depends on a disk. Both log their starts and stops to that disk.
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: ledger, namespace: demo}
spec: {clusterName: demo}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: ledger-disk, namespace: demo}
spec:
  groupName: ledger
  type: LoopbackDisk
  loopbackDisk: {file: /array/disk-3.img, size: 64Mi, fsType: ext4, mountPath: /srv/quorate/ledger}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: ledger-unit, namespace: demo}
spec:
  groupName: ledger
  type: GenericService
  dependsOn: [{name: ledger-disk}]
  genericService: {unit: ledger@main.service}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: ledger-app, namespace: demo}
spec:
  groupName: ledger
  type: GenericApplication
  dependsOn: [{name: ledger-unit}]
  genericApplication: {mode: Daemon, command: [/usr/local/bin/ledger]}
---
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: everywhere, namespace: demo}
spec: {clusterName: demo, mode: LoadBalanced}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: everywhere, namespace: demo}
spec:
  groupName: everywhere
  type: GenericApplication
  genericApplication: {mode: Daemon, command: [/bin/sleep, 365d]}
