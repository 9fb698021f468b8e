# The inner cluster blog, with a web page that counts its visits on a passed-through disk, and a disk witness.
apiVersion: quorate.io/v1alpha1
kind: Cluster
metadata: {name: blog}
spec:
  networks:
  - {name: lan, role: InternalAndClient, cidrs: [10.77.2.0/24]}
  heartbeat:
    keySecretRef: {namespace: quorate-system, name: blog-heartbeat-key}
  allowedResourceTypes:
  - name: web
    namespaces: [demo]
    types: [LoopbackDisk, IPAddress, GenericApplication]
    mountRoots: [/srv/quorate]
    devices: [/array/disk-1.img]
---
apiVersion: quorate.io/v1alpha1
kind: QuorumConfig
metadata: {name: blog}
spec:
  clusterName: blog
  mode: NodeAndDiskMajority
  witness:
    disk: {device: /array/disk-2.img}
---
apiVersion: quorate.io/v1alpha1
kind: Node
metadata: {name: blog-1}
spec:
  clusterName: blog
  addresses: [{network: lan, address: 10.77.2.181}]
---
apiVersion: quorate.io/v1alpha1
kind: Node
metadata: {name: blog-2}
spec:
  clusterName: blog
  addresses: [{network: lan, address: 10.77.2.182}]
---
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: blog, namespace: demo}
spec: {clusterName: blog}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: blog-disk, namespace: demo}
spec:
  groupName: blog
  type: LoopbackDisk # PhysicalDisk for a LUN
  loopbackDisk: {file: /array/disk-1.img, size: 64Mi, mountPath: /srv/quorate/blog}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: blog-ip, namespace: demo}
spec:
  groupName: blog
  type: IPAddress
  ipAddress: {network: lan, address: 10.77.2.180/24}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: blog-web, namespace: demo}
spec:
  groupName: blog
  type: GenericApplication
  dependsOn: [{name: blog-disk}, {name: blog-ip}]
  genericApplication:
    command: [/bin/quorate-visits, --listen, "10.77.2.180:80", --file, /srv/quorate/blog/visits]
    health:
      isAlive:
        http: {host: 10.77.2.180, port: 80, path: /healthz}
