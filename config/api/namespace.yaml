apiVersion: v1
kind: Namespace
metadata:
  name: quorate-system
  annotations:
    kustomize.toolkit.fluxcd.io/prune: disabled
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
  labels:
    app.kubernetes.io/part-of: quorate
    # Agents act on their hosts: disks, addresses, processes.
    pod-security.kubernetes.io/enforce: privileged
