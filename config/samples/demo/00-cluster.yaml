# Three hosts with two heartbeat networks, and a third network that only carries API server traffic.
apiVersion: v1
kind: Namespace
metadata: {name: demo}
---
apiVersion: quorate.io/v1alpha1
kind: Cluster
metadata: {name: demo}
spec:
  description: Three simulated hosts
  autonomy: Enabled # the hosts fail groups over when the control plane cannot
  networks:
  - {name: hb, role: Internal, cidrs: [10.77.1.0/24]}
  - {name: lan, role: InternalAndClient, cidrs: [10.77.2.0/24, "fd77:2::/64"]}
  - {name: mgmt, role: None, cidrs: [10.77.3.0/24]}
  heartbeat:
    keySecretRef: {namespace: quorate-system, name: demo-heartbeat-key}
  selfFence: {timeout: 1s}
  # Quarantine is disabled because the demo fails hosts on purpose. Remove this line in production.
  quarantine: {threshold: 0}
  allowedResourceTypes:
  - name: web
    namespaces: [demo]
    types: [LoopbackDisk, ReplicatedDisk, IPAddress, NetworkLoadBalancer, NetworkName, FileShare, GenericApplication, GenericService, OCF, Container, PostgreSQL, VirtualMachine]
    mountRoots: [/srv/quorate]
    mountOptions: [nosuid, nodev, noexec, noatime, ro, sync]
    exclusivePaths: true
    devices: ["/array/disk-*.img", "/dev/disk/by-partlabel/quorate-*"]
---
apiVersion: quorate.io/v1alpha1
kind: QuorumConfig
metadata: {name: demo}
spec:
  clusterName: demo
  mode: NodeMajority
