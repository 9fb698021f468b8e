# The cluster forum has a container (forum-1) as the standby of a physical host (forum-2). A host runs one agent, so forum-2 is not a
# node of the outer cluster. Install its agent as usual, with `--cluster forum --node forum-2`. The application must have the same
# path on the host and in the container's image.
apiVersion: quorate.io/v1alpha1
kind: Cluster
metadata: {name: forum}
spec:
  networks:
  - {name: lan, role: InternalAndClient, cidrs: [10.77.2.0/24]}
  heartbeat:
    keySecretRef: {namespace: quorate-system, name: forum-heartbeat-key}
  allowedResourceTypes:
  - name: web
    namespaces: [demo]
    types: [LoopbackDisk, IPAddress, GenericApplication]
    mountRoots: [/srv/quorate]
    devices: [/array/disk-3.img]
---
apiVersion: quorate.io/v1alpha1
kind: QuorumConfig
metadata: {name: forum}
spec:
  clusterName: forum
  mode: NodeAndDiskMajority
  witness:
    disk: {device: /array/disk-4.img}
---
apiVersion: quorate.io/v1alpha1
kind: Node
metadata: {name: forum-1}
spec:
  clusterName: forum
  addresses: [{network: lan, address: 10.77.2.191}]
---
apiVersion: quorate.io/v1alpha1
kind: Node
metadata: {name: forum-2}
spec:
  clusterName: forum
  addresses: [{network: lan, address: 10.77.2.13}]
---
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: forum, namespace: demo}
spec:
  clusterName: forum
  preferredOwners: [forum-2, forum-1]
  failback: {policy: Immediate}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: forum-disk, namespace: demo}
spec:
  groupName: forum
  type: LoopbackDisk # PhysicalDisk for a LUN
  loopbackDisk: {file: /array/disk-3.img, size: 64Mi, mountPath: /srv/quorate/forum}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: forum-ip, namespace: demo}
spec:
  groupName: forum
  type: IPAddress
  ipAddress: {network: lan, address: 10.77.2.190/24}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: forum-web, namespace: demo}
spec:
  groupName: forum
  type: GenericApplication
  dependsOn: [{name: forum-disk}, {name: forum-ip}]
  genericApplication:
    command: [/opt/quorate/bin/quorate-visits, --listen, "10.77.2.190:80", --file, /srv/quorate/forum/visits]
    health:
      isAlive:
        http: {host: 10.77.2.190, port: 80, path: /healthz}
