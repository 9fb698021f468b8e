// Package binding lets a test wait until a role binding takes effect. The API server authorizes requests from a cache,
// so it can refuse a user for a moment after it has stored the user's binding.
package binding

import (
	"context"
	"fmt"
	"slices"
	"time"

	authorizationv1 "k8s.io/api/authorization/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Await waits until the subjects of a binding to a ClusterRole have the role's first permission on a whole resource.
// For any other object, or if the role is missing or has no such permission, it returns at once.
func Await(ctx context.Context, admin client.Client, created client.Object) error {
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(created)
	if err != nil {
		return err
	}
	var binding rbacv1.RoleBinding // a ClusterRoleBinding has the same fields
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(fields, &binding); err != nil {
		return err
	}
	if binding.RoleRef.Kind != "ClusterRole" {
		return nil
	}
	var role rbacv1.ClusterRole
	if err := admin.Get(ctx, client.ObjectKey{Name: binding.RoleRef.Name}, &role); err != nil {
		return client.IgnoreNotFound(err)
	}
	first := slices.IndexFunc(role.Rules, coversWholeResource)
	if first < 0 {
		return nil
	}
	for _, subject := range binding.Subjects {
		allowed := func(ctx context.Context) (bool, error) {
			review := accessReview(subject, binding.Namespace, role.Rules[first])
			err := admin.Create(ctx, review)
			return review.Status.Allowed, err
		}
		if err := wait.PollUntilContextTimeout(ctx, 10*time.Millisecond, 20*time.Second, true, allowed); err != nil {
			return fmt.Errorf("waiting until %s has the role %s: %w", subject.Name, role.Name, err)
		}
	}
	return nil
}

func coversWholeResource(rule rbacv1.PolicyRule) bool {
	return len(rule.Resources) > 0 && len(rule.ResourceNames) == 0
}

func accessReview(subject rbacv1.Subject, namespace string, rule rbacv1.PolicyRule) *authorizationv1.SubjectAccessReview {
	review := &authorizationv1.SubjectAccessReview{}
	review.Spec.ResourceAttributes = &authorizationv1.ResourceAttributes{
		Namespace: namespace,
		Group:     rule.APIGroups[0],
		Resource:  rule.Resources[0],
		Verb:      rule.Verbs[0],
	}
	switch subject.Kind {
	case rbacv1.GroupKind:
		review.Spec.Groups = []string{subject.Name}
	case rbacv1.ServiceAccountKind:
		review.Spec.User = "system:serviceaccount:" + subject.Namespace + ":" + subject.Name
	default:
		review.Spec.User = subject.Name
	}
	return review
}
