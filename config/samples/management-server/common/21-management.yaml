# The management server: three systemd services that see the host name "manager" on whichever host they run. Their data is on
# the group's disk. Their configuration is in /etc/management on the host, and follows the group as a checkpoint.
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: management, namespace: demo}
spec:
  clusterName: demo
  description: Management server
  preferredOwners: [node-a, node-b]
  dependsOn: [{name: licences}]
  antiAffinityClasses: [management]
  failback: {policy: Immediate}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: management-disk, namespace: demo}
spec:
  groupName: management
  type: LoopbackDisk
  loopbackDisk: {file: /array/disk-2.img, size: 64Mi, fsType: ext4, mountPath: /srv/quorate/management}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: management-ip, namespace: demo}
spec:
  groupName: management
  type: IPAddress
  ipAddress: {network: lan, address: 10.77.2.172/24}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: management-name, namespace: demo}
spec:
  groupName: management
  type: NetworkName
  dependsOn: [{name: management-ip}]
  networkName: {name: manager}
---
# The other two services depend on this one, so the checkpoint is restored before any of them starts.
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: management-database, namespace: demo}
spec:
  groupName: management
  type: GenericService
  dependsOn: [{name: management-disk}, {name: management-name}]
  checkpoints: [{path: /etc/management}]
  genericService: {unit: management-database.service, useNetworkName: true}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: management-engine, namespace: demo}
spec:
  groupName: management
  type: GenericService
  dependsOn: [{name: management-database}]
  genericService: {unit: management-engine.service, useNetworkName: true}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: management-console, namespace: demo}
spec:
  groupName: management
  type: GenericService
  dependsOn: [{name: management-engine}]
  genericService: {unit: management-console.service, useNetworkName: true}
