# A join token can only ask to join, and read the answer.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: quorate-join
rules:
- apiGroups: [certificates.k8s.io]
  resources: [certificatesigningrequests]
  verbs: [create, get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: quorate-join
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: quorate-join}
subjects:
- {apiGroup: rbac.authorization.k8s.io, kind: Group, name: "system:bootstrappers:quorate"}
---
# The manager answers the requests.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: quorate-join-approver
rules:
- apiGroups: [certificates.k8s.io]
  resources: [certificatesigningrequests]
  verbs: [list, watch]
- apiGroups: [certificates.k8s.io]
  resources: [certificatesigningrequests/approval]
  verbs: [update]
- apiGroups: [certificates.k8s.io]
  resources: [signers]
  resourceNames: [quorate.io/host]
  verbs: [approve]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: quorate-join-approver
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: quorate-join-approver}
subjects:
- {apiGroup: rbac.authorization.k8s.io, kind: Group, name: "quorate:managers"}
---
# It binds each token to the first host that uses it, and deletes the tokens after an eviction.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: quorate-join-tokens
  namespace: kube-system
rules:
- apiGroups: [""]
  resources: [secrets]
  verbs: [get, list, update, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: quorate-join-tokens
  namespace: kube-system
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: quorate-join-tokens}
subjects:
- {apiGroup: rbac.authorization.k8s.io, kind: Group, name: "quorate:managers"}
---
# It rotates the heartbeat key after an eviction. The Cluster chooses the Secret's name.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: quorate-key-rotation
  namespace: quorate-system
rules:
- apiGroups: [""]
  resources: [secrets]
  verbs: [get, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: quorate-key-rotation
  namespace: quorate-system
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: quorate-key-rotation}
subjects:
- {apiGroup: rbac.authorization.k8s.io, kind: Group, name: "quorate:managers"}
