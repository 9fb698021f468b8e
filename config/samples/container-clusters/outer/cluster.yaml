# The outer cluster: two hosts whose containers may be cluster nodes. See docs/how-to/container-clusters.md.
apiVersion: v1
kind: Namespace
metadata: {name: demo}
---
apiVersion: quorate.io/v1alpha1
kind: Cluster
metadata: {name: demo}
spec:
  description: Two simulated hosts that run the nodes of other clusters
  networks:
  - {name: hb, role: Internal, cidrs: [10.77.1.0/24]}
  - {name: lan, role: InternalAndClient, cidrs: [10.77.2.0/24]}
  heartbeat:
    keySecretRef: {namespace: quorate-system, name: demo-heartbeat-key}
  allowedResourceTypes:
  - name: cluster-nodes
    namespaces: [demo]
    types: [Container]
    containerClusterSupport: true # whoever can create Resources in the namespace is root on the hosts
    mountRoots: [/srv/quorate]
    exclusivePaths: true
    devices: [/array/disk-1.img, /array/disk-2.img, /array/disk-3.img, /array/disk-4.img]
---
apiVersion: quorate.io/v1alpha1
kind: QuorumConfig
metadata: {name: demo}
spec:
  clusterName: demo
  mode: NodeAndDiskMajority
  witness:
    disk: {device: /array/witness.img}
---
apiVersion: quorate.io/v1alpha1
kind: Node
metadata: {name: node-a}
spec:
  clusterName: demo
  addresses: [{network: hb, address: 10.77.1.11}, {network: lan, address: 10.77.2.11}]
---
apiVersion: quorate.io/v1alpha1
kind: Node
metadata: {name: node-b}
spec:
  clusterName: demo
  addresses: [{network: hb, address: 10.77.1.12}, {network: lan, address: 10.77.2.12}]
