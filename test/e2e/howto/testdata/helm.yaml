# A cluster like the one that quorate init makes.
apiVersion: quorate.io/v1alpha1
kind: Cluster
metadata: {name: quorate}
spec:
  autonomy: Enabled
  networks: [{name: lan, role: InternalAndClient, cidrs: [10.77.2.0/24]}]
  heartbeat:
    keySecretRef: {namespace: quorate-system, name: quorate-heartbeat-key}
  allowedResourceTypes:
  - name: workloads
    namespaces: [default]
    types: ["*"]
    devices: ["/dev/disk/*/*", "/dev/vg0/*"]
    mountRoots: [/srv/quorate]
    checkpointRoots: [/etc]
    requiredMountOptions: [nosuid, nodev]
---
apiVersion: quorate.io/v1alpha1
kind: QuorumConfig
metadata: {name: quorate}
spec: {clusterName: quorate, mode: NodeMajority}
---
apiVersion: quorate.io/v1alpha1
kind: Node
metadata: {name: node-a}
spec: {clusterName: quorate, addresses: [{network: lan, address: 10.77.2.11}]}
---
apiVersion: quorate.io/v1alpha1
kind: Node
metadata: {name: node-b}
spec: {clusterName: quorate, addresses: [{network: lan, address: 10.77.2.12}]}
