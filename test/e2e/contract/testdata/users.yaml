apiVersion: v1
kind: Secret
metadata: {name: users, namespace: demo}
stringData: {tester: secret}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: users, namespace: demo}
rules:
- {apiGroups: [""], resources: [secrets], resourceNames: [users], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: users, namespace: demo}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: users}
subjects:
- {apiGroup: rbac.authorization.k8s.io, kind: Group, name: "quorate:agents"}
- {kind: ServiceAccount, name: quorate-agent, namespace: quorate-system}
