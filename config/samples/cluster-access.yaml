# The demo cluster with its own virtual IP and name: 10.77.2.9, demo.example.org. The name is registered in DNS with a key
# that only agents may read. Apply it with `kubectl apply -f config/samples/cluster-access.yaml`; see
# docs/how-to/cluster-access.md. `dns` is optional, and the first three objects are needed only with it.
apiVersion: v1
kind: Secret
metadata: {name: cluster-tsig, namespace: quorate-system}
stringData:
  name: cluster-key
  algorithm: hmac-sha256
  secret: bm90IGEgc2VjcmV0OiBtYWtlIG9uZSB3aXRoIHRzaWcta2V5Z2Vu # what tsig-keygen prints
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: quorate-cluster-name, namespace: quorate-system}
rules:
- apiGroups: [""]
  resources: [secrets]
  resourceNames: [cluster-tsig]
  verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: quorate-cluster-name, namespace: quorate-system}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: quorate-cluster-name}
subjects:
- {apiGroup: rbac.authorization.k8s.io, kind: Group, name: "quorate:agents"}
- {kind: ServiceAccount, name: quorate-agent, namespace: quorate-system}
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
  access:
    network: lan
    address: 10.77.2.9/24
    networkName: demo
    dns: {server: 10.77.2.53, zone: example.org, tsigSecretRef: {name: cluster-tsig}}
  selfFence: {timeout: 1s}
  quarantine: {threshold: 0}
  allowedResourceTypes:
  - name: web
    namespaces: [demo]
    types: [LoopbackDisk, IPAddress, NetworkName, GenericApplication, OCF, Container]
    mountRoots: [/srv/quorate]
    mountOptions: [nosuid, nodev, noexec, noatime, ro, sync]
    exclusivePaths: true
    devices: ["/array/disk-*.img"]
