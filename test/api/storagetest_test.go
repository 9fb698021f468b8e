package api

import "testing"

// TestStorageTestPermission checks that asking an agent to test a disk needs its own verb, and that withdrawing the request does not.
func TestStorageTestPermission(t *testing.T) {
	node := base(t, "Node")
	create(t, admin, node,
		object(`{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {name: storage-node-editor},
  rules: [{apiGroups: [quorate.io], resources: [nodes], verbs: [get, patch]}]}`),
		object(`{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRoleBinding, metadata: {name: storage-node-editor},
  roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: storage-node-editor},
  subjects: [{kind: User, name: node-editor, apiGroup: rbac.authorization.k8s.io}]}`))
	administrator, editor := mustClientAs(t, "administrator", "quorate:admins"), mustClientAs(t, "node-editor", "system:authenticated")
	request := func(value string) string {
		return `{metadata: {annotations: {quorate.io/storage-test: ` + value + `}}}`
	}
	refused := []string{"needs the verb test-storage on Node"}
	for _, step := range []struct {
		name string
		change
	}{
		{"without the verb", change{by: editor, patch: request("first"), want: refused}},
		{"with the verb", change{by: administrator, patch: request("first")}},
		{"another annotation", change{by: editor, patch: `{metadata: {annotations: {mine: x}}}`}},
		{"another step without the verb", change{by: editor, patch: request("second"), want: refused}},
		{"withdrawn", change{by: editor, patch: request("null")}},
	} {
		t.Run(step.name, func(t *testing.T) {
			step.object = node
			step.try(t)
		})
	}
}
