apiVersion: v1
kind: Namespace
metadata: {name: demo}
---
apiVersion: quorate.io/v1alpha1
kind: Cluster
metadata: {name: demo}
spec:
  autonomy: Enabled
  networks:
  - {name: hb, role: Internal, cidrs: [10.77.1.0/24]}
  - {name: lan, role: InternalAndClient, cidrs: [10.77.2.0/24, "fd77:2::/64"]}
  - {name: mgmt, role: None, cidrs: [10.77.3.0/24]}
  heartbeat:
    threshold: 20 # dpkg and initdb load the machine, and no test here is about a lost node
    keySecretRef: {namespace: quorate-system, name: demo-heartbeat-key}
  selfFence: {timeout: 5s}
  allowedResourceTypes:
  - name: web
    namespaces: [demo]
    types: [LoopbackDisk, IPAddress, GenericService, GenericApplication, PostgreSQL, OCF]
    mountRoots: [/srv/quorate]
    checkpointRoots: [/etc/store]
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
