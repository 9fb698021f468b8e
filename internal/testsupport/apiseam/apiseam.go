// Package apiseam makes the requests of a Kubernetes client outside calls, so that package outsidetest can fail them.
package apiseam

import (
	"context"
	"fmt"

	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/quorate/quorate/internal/outside"
)

// Wrap returns a client whose requests go through the seam. A model answers them with outsidetest.ErrReal. The Input of
// a write is its object.
func Wrap(api client.WithWatch) client.WithWatch {
	type (
		via    = client.WithWatch
		object = client.Object
	)
	return interceptor.NewClient(api, interceptor.Funcs{
		Get: func(ctx context.Context, c via, key client.ObjectKey, o object, opts ...client.GetOption) error {
			return read(ctx, "get", key.String(), func() error { return c.Get(ctx, key, o, opts...) })
		},
		List: func(ctx context.Context, c via, list client.ObjectList, opts ...client.ListOption) error {
			return read(ctx, "list", fmt.Sprintf("%T", list), func() error { return c.List(ctx, list, opts...) })
		},
		Create: func(ctx context.Context, c via, o object, opts ...client.CreateOption) error {
			return write(ctx, "create", o, func() error { return c.Create(ctx, o, opts...) })
		},
		Delete: func(ctx context.Context, c via, o object, opts ...client.DeleteOption) error {
			return write(ctx, "delete", o, func() error { return c.Delete(ctx, o, opts...) })
		},
		Patch: func(ctx context.Context, c via, o object, p client.Patch, opts ...client.PatchOption) error {
			return write(ctx, "patch", o, func() error { return c.Patch(ctx, o, p, opts...) })
		},
		SubResourcePatch: func(
			ctx context.Context, c client.Client, sub string, o object, p client.Patch, opts ...client.SubResourcePatchOption,
		) error {
			return write(ctx, "patch-"+sub, o, func() error { return c.SubResource(sub).Patch(ctx, o, p, opts...) })
		},
	})
}

func read(ctx context.Context, verb, name string, perform func() error) error {
	return outside.Run(ctx, outside.Call{Kind: outside.Read, Name: verb, Args: []string{name}}, perform)
}

func write(ctx context.Context, verb string, o client.Object, perform func() error) error {
	return outside.Run(ctx, outside.Call{Kind: outside.Peer, Name: verb, Args: []string{o.GetName()}, Input: o}, perform)
}
