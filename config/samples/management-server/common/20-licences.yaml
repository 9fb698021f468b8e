# The licence server. It shares an anti-affinity class with the management server, so each has its own host while both hosts
# are up. After a host failure they share the other host, and they part again when it returns.
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: licences, namespace: demo}
spec:
  clusterName: demo
  description: Licence server
  preferredOwners: [node-b, node-a]
  antiAffinityClasses: [management]
  failback: {policy: Immediate}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: licences-disk, namespace: demo}
spec:
  groupName: licences
  type: LoopbackDisk
  loopbackDisk: {file: /array/disk-1.img, size: 64Mi, fsType: ext4, mountPath: /srv/quorate/licences}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: licences-ip, namespace: demo}
spec:
  groupName: licences
  type: IPAddress
  ipAddress: {network: lan, address: 10.77.2.171/24}
---
# A placeholder that issues numbered licences and records them on its disk.
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: licences-server, namespace: demo}
spec:
  groupName: licences
  type: GenericApplication
  dependsOn: [{name: licences-disk}, {name: licences-ip}]
  genericApplication:
    command: [/opt/quorate/bin/quorate-visits, --listen, "10.77.2.171:27000", --file, /srv/quorate/licences/issued]
    health:
      isAlive:
        http: {host: 10.77.2.171, port: 27000, path: /healthz}
