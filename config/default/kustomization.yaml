# A whole installation on a Kubernetes cluster.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- ../api
- ../manager
- ../agent
- ../webhook
# Flux and Argo CD must not prune what the running groups need. The CRDs and the namespace have these annotations in their own files.
patches:
- path: keep.yaml
  target: {kind: "DaemonSet|ValidatingAdmissionPolicy|ValidatingAdmissionPolicyBinding"}
- path: keep.yaml
  target: {kind: "ServiceAccount|Role|RoleBinding|ClusterRole|ClusterRoleBinding", name: "quorate-(agent|heartbeat-key|alert-secrets|fencing-secrets|witness-secrets)"}
