package operation

import (
	"context"
	"fmt"
	"slices"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
)

// Consents are the annotations with which one command has accepted a loss of data. The zero value has none.
type Consents struct {
	api   client.Client
	given []request
}

// Give sets an annotation on a resource.
func (c *Consents) Give(ctx context.Context, api client.Client, res *v1alpha1.Resource, annotation, value string) error {
	q := request{res, annotation, value}

	// Remember it first: a request that fails may still have been stored.
	same := func(other request) bool {
		return other.res.UID == res.UID && other.annotation == annotation && other.value == value
	}
	c.api = api
	if !slices.ContainsFunc(c.given, same) {
		c.given = append(c.given, q)
	}

	if err := api.Patch(ctx, q.annotated(), patchOf(res)); err != nil {
		return fmt.Errorf("%s was not changed: %w", Describe(res), err)
	}
	return nil
}

// Withdraw removes the annotations, unless somebody else has replaced them.
func (c *Consents) Withdraw(ctx context.Context) error { return withdraw(ctx, c.api, c.given) }
