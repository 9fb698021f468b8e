package standalone

import (
	"context"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
)

// Reference completes an object's name.
type Reference struct{ Kind, Namespace string }

// Find returns the groups, resources and nodes that have a name. It leaves errors to the command that follows.
func Find(ctx context.Context, name string) []Reference {
	api, err := connect()
	if err != nil {
		return nil
	}
	var found []Reference
	for _, kind := range []string{"ResourceGroup", "Resource", "Node"} {
		list := &metav1.PartialObjectMetadataList{}
		list.SetGroupVersionKind(v1alpha1.SchemeGroupVersion.WithKind(kind + "List"))
		if api.List(ctx, list, client.MatchingFields{"metadata.name": name}) != nil {
			return nil
		}
		for i := range list.Items {
			found = append(found, Reference{Kind: kind, Namespace: list.Items[i].Namespace})
		}
	}
	return found
}
