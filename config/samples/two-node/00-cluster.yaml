# The smallest cluster that survives a failure: two hosts and a shared witness disk. If the hosts lose contact, the one
# that holds the reservation on the disk keeps quorum. No group may use the witness disk.
apiVersion: v1
kind: Namespace
metadata: {name: demo}
---
apiVersion: quorate.io/v1alpha1
kind: Cluster
metadata: {name: demo}
spec:
  description: Two simulated hosts and a disk witness
  autonomy: Enabled # the hosts fail groups over when the control plane cannot
  networks:
  - {name: hb, role: Internal, cidrs: [10.77.1.0/24]}
  - {name: lan, role: InternalAndClient, cidrs: [10.77.2.0/24, "fd77:2::/64"]}
  - {name: mgmt, role: None, cidrs: [10.77.3.0/24]}
  heartbeat:
    keySecretRef: {namespace: quorate-system, name: demo-heartbeat-key}
  selfFence: {timeout: 1s}
  allowedResourceTypes:
  - name: web
    namespaces: [demo]
    types: [LoopbackDisk, IPAddress, GenericApplication]
    mountRoots: [/srv/quorate]
    mountOptions: [nosuid, nodev, noexec, noatime, ro, sync]
    exclusivePaths: true
    devices: ["/array/disk-*.img"]
---
apiVersion: quorate.io/v1alpha1
kind: QuorumConfig
metadata: {name: demo}
spec:
  clusterName: demo
  mode: NodeAndDiskMajority
  dynamicVotes: false # either node can start alone with the disk
  witness:
    disk: {device: /array/witness.img}
