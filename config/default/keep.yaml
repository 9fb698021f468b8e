# A patch for several objects: kustomization.yaml selects them, and kustomize ignores the kind and name here.
apiVersion: v1
kind: Any
metadata:
  name: any
  annotations:
    kustomize.toolkit.fluxcd.io/prune: disabled
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
