apiVersion: quorate.io/v1alpha1
kind: Cluster
metadata:
  name: prod
spec:
  access:
    address: 192.168.7.10/24
    network: lan
  allowedResourceTypes:
  - devices:
    - /dev/disk/by-id/wwn-*
    - /dev/disk/by-partlabel/quorate-*
    exclusivePaths: true
    mountOptions:
    - dirsync
    - noatime
    - noexec
    - ro
    - sync
    mountRoots:
    - /srv/quorate
    name: workloads
    namespaces:
    - shop
    requiredMountOptions:
    - nosuid
    - nodev
    types:
    - PhysicalDisk
    - LoopbackDisk
    - ReplicatedDisk
    - IPAddress
    - NetworkName
    - FileShare
    - GenericApplication
    - GenericService
    - Container
    - NetworkLoadBalancer
    - PostgreSQL
    - OCF
    - VirtualMachine
  autonomy: Enabled
  heartbeat:
    keySecretRef:
      name: prod-heartbeat-key
      namespace: quorate-system
  networks:
  - cidrs:
    - 192.168.7.0/24
    name: lan
    role: InternalAndClient
  - cidrs:
    - 10.0.0.0/24
    name: hb
    role: Internal
  selfFence:
    watchdogDevice: /dev/watchdog0
---
apiVersion: quorate.io/v1alpha1
kind: QuorumConfig
metadata:
  name: prod
spec:
  clusterName: prod
  mode: NodeAndLeaseMajority
  witness:
    lease:
      kubeconfigSecretRef:
        name: witness
        namespace: quorate-system
      name: prod
      namespace: quorate-witness
---
apiVersion: quorate.io/v1alpha1
kind: Node
metadata:
  name: db1
spec:
  addresses:
  - address: 192.168.7.11
    network: lan
  - address: 10.0.0.11
    network: hb
  clusterName: prod
  hostName: db1.example.com
---
apiVersion: quorate.io/v1alpha1
kind: Node
metadata:
  name: db2
spec:
  addresses:
  - address: 192.168.7.12
    network: lan
  - address: 10.0.0.12
    network: hb
  clusterName: prod
