# The witness is a Lease of another Kubernetes cluster. Its kubeconfig, for a service account that may use one namespace there
# (docs/how-to/witness.md), is in a Secret that agents may read (config/rbac/witness_secrets.yaml):
#
#   kubectl -n quorate-system create secret generic demo-witness --from-file=kubeconfig
apiVersion: quorate.io/v1alpha1
kind: Cluster
metadata: {name: east}
spec:
  description: Two hosts that share nothing but a network
  autonomy: Enabled # the hosts fail groups over when the control plane cannot
  networks:
  - {name: lan, role: InternalAndClient, cidrs: [10.79.2.0/24]}
  heartbeat:
    keySecretRef: {namespace: quorate-system, name: demo-heartbeat-key}
---
apiVersion: quorate.io/v1alpha1
kind: QuorumConfig
metadata: {name: east}
spec:
  clusterName: east
  mode: NodeAndLeaseMajority
  witness:
    lease:
      kubeconfigSecretRef: {namespace: quorate-system, name: demo-witness}
      namespace: quorate-witness
      name: east
---
apiVersion: quorate.io/v1alpha1
kind: Node
metadata: {name: east-a}
spec:
  clusterName: east
  addresses: [{network: lan, address: 10.79.2.11}]
---
apiVersion: quorate.io/v1alpha1
kind: Node
metadata: {name: east-b}
spec:
  clusterName: east
  addresses: [{network: lan, address: 10.79.2.12}]
