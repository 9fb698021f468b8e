apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: store, namespace: demo}
spec: {clusterName: demo, preferredOwners: [node-a], failover: {threshold: 0}}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: store-disk, namespace: demo}
spec:
  groupName: store
  type: LoopbackDisk
  loopbackDisk: {file: /array/disk-2.img, size: 256Mi, mountPath: /srv/quorate/store}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: store, namespace: demo}
spec:
  groupName: store
  type: GenericService
  possibleOwners: [node-a]
  dependsOn: [{name: store-disk}]
  checkpoints: [{path: /etc/store}]
  genericService: {unit: store.service}
