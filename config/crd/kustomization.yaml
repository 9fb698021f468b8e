apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- bases/quorate.io_clusters.yaml
- bases/quorate.io_logrequests.yaml
- bases/quorate.io_nodes.yaml
- bases/quorate.io_quorumconfigs.yaml
- bases/quorate.io_resourcegroups.yaml
- bases/quorate.io_resources.yaml
