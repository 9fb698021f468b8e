# Refuses changes after which the control plane could not start, and which could then not be undone. It guards against mistakes, not
# against administrators. The words in capitals are filled in by Plan.Apply.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: quorate-control-plane
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [quorate.io]
      apiVersions: ["*"]
      operations: [CREATE, UPDATE, DELETE]
      resources: [resourcegroups, resources]
    - apiGroups: [quorate.io]
      apiVersions: ["*"]
      operations: [UPDATE, DELETE]
      resources: [clusters, quorumconfigs]
      resourceNames: ["$CLUSTER"]
    - apiGroups: [quorate.io]
      apiVersions: ["*"]
      operations: [DELETE]
      resources: [nodes]
    - apiGroups: [""]
      apiVersions: [v1]
      operations: [DELETE]
      resources: [namespaces]
      resourceNames: [quorate-system]
    - apiGroups: [apiextensions.k8s.io]
      apiVersions: ["*"]
      operations: [DELETE]
      resources: [customresourcedefinitions]
      resourceNames: [clusters.quorate.io, nodes.quorate.io, quorumconfigs.quorate.io, resourcegroups.quorate.io, resources.quorate.io]
  matchConditions:
  - name: not-by-the-control-plane
    expression: "request.userInfo.username != '$USER'"
  variables:
  - name: kind
    expression: "request.resource.resource"
  - name: inGroup
    expression: >-
      variables.kind in ['resourcegroups', 'resources'] && request.namespace == 'quorate-system' &&
      [object, oldObject].exists(o, o != null &&
        ('quorate.io/control-plane' in o.metadata.?labels.orValue({}) || o.spec.?groupName.orValue('') == 'control-plane'))
  - name: editsCluster
    expression: "variables.kind == 'clusters' && request.operation == 'UPDATE'"
  validations:
  - expression: >-
      !variables.inGroup || (request.operation == 'UPDATE' && object.spec == oldObject.spec &&
      object.metadata.?labels[?'quorate.io/control-plane'] == oldObject.metadata.?labels[?'quorate.io/control-plane'])
    message: "the group control-plane runs the API server, so it cannot be edited, stopped or deleted: see quorate control-plane --help"
  - expression: "request.operation != 'DELETE' || variables.kind in ['resourcegroups', 'resources', 'nodes']"
    message: "the API server cannot start without this object: to remove the cluster, run quorate leave and quorate reset on its hosts"
  - expression: "variables.kind != 'nodes' || oldObject.metadata.name != '$PINNED'"
    message: "the API server's data is on this node: first move it to a disk with quorate control-plane store"
  - expression: "!variables.editsCluster || object.spec.autonomy == 'Enabled'"
    message: "spec.autonomy must stay Enabled, because the hosts start the API server"
  - expression: >-
      !variables.editsCluster || object.spec.?allowedResourceTypes.orValue([]).filter(a, a.name == 'control-plane') ==
      oldObject.spec.?allowedResourceTypes.orValue([]).filter(a, a.name == 'control-plane')
    message: "the API server needs the entry control-plane of spec.allowedResourceTypes: keep it, or use kubectl apply --server-side"
  - expression: >-
      !variables.editsCluster || object.spec.networks.exists(n, n.name == '$NETWORK' && n.role in ['Client', 'InternalAndClient'] &&
      n.cidrs.exists(c, cidr(c).containsIP('$ADDRESS')))
    message: "the API server needs the client network $NETWORK, with its address $ADDRESS"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: quorate-control-plane
spec:
  policyName: quorate-control-plane
  validationActions: [Deny]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: quorate-eviction
spec:
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
    - apiGroups: [quorate.io]
      apiVersions: ["*"]
      operations: [DELETE]
      resources: [nodes]
  validations:
  - expression: "oldObject.metadata.name == '$PINNED'"
    message: "the eviction goes ahead, and revokes the kubeconfigs and Prometheus certificates that were made on this node"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: quorate-eviction
spec:
  policyName: quorate-eviction
  validationActions: [Warn]
