# A management server and its licence server on two hosts. Run hosts/install.sh on each host, then apply this directory together
# with either quorum-disk or file-share-witness. See docs/how-to/workloads.md.
apiVersion: v1
kind: Namespace
metadata: {name: demo}
---
apiVersion: quorate.io/v1alpha1
kind: Cluster
metadata: {name: demo}
spec:
  description: A management server and its licence server
  autonomy: Enabled # the hosts fail groups over when the control plane cannot
  networks:
  - {name: hb, role: Internal, cidrs: [10.77.1.0/24]}
  - {name: lan, role: InternalAndClient, cidrs: [10.77.2.0/24, "fd77:2::/64"]}
  - {name: mgmt, role: None, cidrs: [10.77.3.0/24]}
  heartbeat:
    keySecretRef: {namespace: quorate-system, name: demo-heartbeat-key}
  selfFence: {timeout: 1s}
  allowedResourceTypes:
  - name: management
    namespaces: [demo]
    types: [LoopbackDisk, IPAddress, NetworkName, GenericApplication, GenericService]
    mountRoots: [/srv/quorate]
    exclusivePaths: true
    devices: ["/array/disk-*.img"]
    checkpointRoots: [/etc/management]
