# Records the changes that people make. The first matching rule applies.
apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived]
omitManagedFields: true
rules:
- level: None
  verbs: [get, list, watch, head]
- level: None
  userGroups: ["quorate:agents", "quorate:managers", "system:unauthenticated"]
- level: None
  users: ["system:apiserver", "system:kube-controller-manager", "quorate:control-plane"]
- level: None
  resources:
  - {group: authentication.k8s.io}
  - {group: authorization.k8s.io}
  - {group: quorate.io, resources: [logrequests]}
- level: Request
  resources:
  - {group: quorate.io}
  - {group: rbac.authorization.k8s.io}
# No contents of anything else, such as Secrets.
- level: Metadata
