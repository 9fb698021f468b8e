# The operator may replace the heartbeat key, and sees the Services of the samples. Agents may read the Secret lab-tsig,
# which signs the samples' DNS updates.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: lab-key-rotation, namespace: quorate-system}
rules:
- {apiGroups: [""], resources: [secrets], resourceNames: [CLUSTER-heartbeat-key], verbs: [get, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: lab-key-rotation, namespace: quorate-system}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: lab-key-rotation}
subjects:
- {apiGroup: rbac.authorization.k8s.io, kind: Group, name: "quorate:admins"}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: lab-name-key, namespace: demo}
rules:
- {apiGroups: [""], resources: [secrets], resourceNames: [lab-tsig], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: lab-name-key, namespace: demo}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: lab-name-key}
subjects:
- {apiGroup: rbac.authorization.k8s.io, kind: Group, name: "quorate:agents"}
- {kind: ServiceAccount, name: quorate-agent, namespace: quorate-system}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: lab-names, namespace: demo}
rules:
- {apiGroups: [""], resources: [secrets], verbs: [create, delete]}
- {apiGroups: [""], resources: [services], verbs: [get, list, watch]}
- {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [get, list, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: lab-names, namespace: demo}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: lab-names}
subjects:
- {apiGroup: rbac.authorization.k8s.io, kind: Group, name: "quorate:admins"}
