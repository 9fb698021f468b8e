apiVersion: v1
kind: Namespace
metadata: {name: demo}
---
apiVersion: quorate.io/v1alpha1
kind: Cluster
metadata: {name: demo}
spec:
  networks:
  - {name: hb, role: Internal, cidrs: [10.77.1.0/24]}
  - {name: lan, role: InternalAndClient, cidrs: [10.77.2.0/24]}
  heartbeat: # an agent takes long to restart under emulation
    interval: 2s
    threshold: 15
    keySecretRef: {namespace: quorate-system, name: demo-heartbeat-key}
  selfFence: {timeout: 20s}
  allowedResourceTypes:
  - {name: all, namespaces: [demo], types: [PhysicalDisk, GenericApplication], mountRoots: [/srv], devices: ["/dev/disk/by-id/*"]}
---
apiVersion: quorate.io/v1alpha1
kind: QuorumConfig
metadata: {name: demo}
spec: {clusterName: demo, mode: NodeMajority}
---
apiVersion: quorate.io/v1alpha1
kind: Node
metadata: {name: node-a}
spec:
  clusterName: demo
  addresses: [{network: hb, address: 10.77.1.21}, {network: lan, address: 10.77.2.21}]
---
apiVersion: quorate.io/v1alpha1
kind: Node
metadata: {name: node-b}
spec:
  clusterName: demo
  votes: 0 # node-a has the target, and goes on alone
  addresses: [{network: hb, address: 10.77.1.22}, {network: lan, address: 10.77.2.22}]
