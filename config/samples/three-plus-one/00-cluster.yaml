# Active/passive, 3+1: three active hosts and a spare that can take over from any of them. A disk witness adds a vote;
# without it, two of four hosts would not be a majority. In the lab:
# `quorate-lab up --hosts 4 --manifests config/samples/three-plus-one`.
apiVersion: v1
kind: Namespace
metadata: {name: demo}
---
apiVersion: quorate.io/v1alpha1
kind: Cluster
metadata: {name: demo}
spec:
  description: Three hosts at work and a spare
  autonomy: Enabled # the hosts fail groups over when the control plane cannot
  networks:
  - {name: hb, role: Internal, cidrs: [10.77.1.0/24]}
  - {name: lan, role: InternalAndClient, cidrs: [10.77.2.0/24, "fd77:2::/64"]}
  - {name: mgmt, role: None, cidrs: [10.77.3.0/24]}
  heartbeat:
    keySecretRef: {namespace: quorate-system, name: demo-heartbeat-key}
  # The cluster's own address, which stays reachable when hosts fail.
  access: {network: lan, address: 10.77.2.9/24, networkName: demo}
  selfFence: {timeout: 1s}
  allowedResourceTypes:
  - name: web
    namespaces: [demo]
    types: [LoopbackDisk, IPAddress, GenericApplication, OCF]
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
  witness:
    disk: {device: /array/witness.img}
