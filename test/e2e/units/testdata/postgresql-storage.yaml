apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: postgresql, namespace: demo}
spec: {clusterName: demo, preferredOwners: [node-a], failover: {threshold: 1}}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: postgresql-ip, namespace: demo}
spec: {groupName: postgresql, type: IPAddress, ipAddress: {network: lan, address: 10.77.2.182/24}}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: postgresql-disk, namespace: demo}
spec:
  groupName: postgresql
  type: LoopbackDisk
  loopbackDisk: {file: /array/disk-1.img, size: 256Mi, fsType: ext4, mountPath: /srv/quorate/postgresql}
