apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- manager.yaml
- agent.yaml
- heartbeat_key.yaml
- fencing_secrets.yaml
- witness_secrets.yaml
- alert_secrets.yaml
- users.yaml
