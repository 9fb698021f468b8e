// Package appliers selects the part of metadata.managedFields that must survive the loss of etcd.
package appliers

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// Of returns the entries of the tools that manage the object with server-side apply. Without them, such a tool could neither
// change nor remove a field of a recovered object.
func Of(o metav1.Object) []metav1.ManagedFieldsEntry {
	var kept []metav1.ManagedFieldsEntry
	for _, entry := range o.GetManagedFields() {
		if entry.Operation == metav1.ManagedFieldsOperationApply && entry.Subresource == "" {
			kept = append(kept, entry)
		}
	}
	return kept
}
