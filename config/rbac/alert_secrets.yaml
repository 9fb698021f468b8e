# `kubectl quorate alerts add` stores the URLs and passwords of receivers in this Secret.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: quorate-alert-secrets
  namespace: quorate-system
rules:
- {apiGroups: [""], resources: [secrets], resourceNames: [quorate-alerts], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: quorate-alert-secrets
  namespace: quorate-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: quorate-alert-secrets
subjects:
- apiGroup: rbac.authorization.k8s.io
  kind: Group
  name: quorate:agents
- kind: ServiceAccount
  name: quorate-agent
  namespace: quorate-system
