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
  # Subnets on the same cable as lan. A test removes the first two from one host, and only node-b has the last.
  - {name: addresses, role: Client, cidrs: [10.77.4.0/24]}
  - {name: balancers, role: Client, cidrs: [10.77.5.0/24]}
  - {name: west, role: Client, cidrs: [10.77.6.0/24]}
  heartbeat: # a busy machine must not look like a failure
    interval: $INTERVAL
    threshold: 20
    keySecretRef: {namespace: quorate-system, name: demo-heartbeat-key}
  selfFence: {timeout: 20s}
  allowedResourceTypes:
  - name: all
    namespaces: [demo]
    types: [PhysicalDisk, LoopbackDisk, IPAddress, NetworkName, FileShare, GenericApplication, GenericService, OCF, Container,
      NetworkLoadBalancer, Custom, PostgreSQL, ReplicatedDisk, VirtualMachine]
    mountRoots: [/srv]
    devices: ["/array/disk-*.img", "/dev/disk/by-partlabel/*"]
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
  addresses:
  - {network: hb, address: 10.77.1.$A}
  - {network: lan, address: 10.77.2.$A}
  - {network: addresses, address: 10.77.4.$A}
  - {network: balancers, address: 10.77.5.$A}
---
apiVersion: quorate.io/v1alpha1
kind: Node
metadata: {name: node-b}
spec:
  clusterName: demo
  addresses:
  - {network: hb, address: 10.77.1.$B}
  - {network: lan, address: 10.77.2.$B}
  - {network: addresses, address: 10.77.4.$B}
  - {network: balancers, address: 10.77.5.$B}
  - {network: west, address: 10.77.6.$B}
