package standalone

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/quorate/internal/standalone/objects"
	"github.com/quorate/quorate/internal/pki"
	"github.com/quorate/quorate/internal/problem"
)

const evictionTimeout = 2 * time.Minute

// PrepareJoin checks that a host can join now. If dead names a node, it evicts that node to free its name.
func PrepareJoin(ctx context.Context, out io.Writer, dead string) error {
	return withAPI(func(api *admin) error {
		r, err := objects.ReadRotation(ctx, api)
		switch {
		case err != nil && !api.answers(ctx):
			return errors.New("the cluster's API is unreachable\nnext: " + problem.RestoreAPI)
		case err != nil:
			return err
		case r.Active():
			return errors.New("no host can join during a rotation of the CA: finish it with `quorate certificates rotate-ca`")
		case dead == "":
			return nil
		}
		return api.evictDead(ctx, out, dead)
	})
}

func (a *admin) evictDead(ctx context.Context, out io.Writer, name string) error {
	// The view decides, because a rebuilt API shows a dead node as Joining.
	members, err := quorateMembers(ctx)
	if err != nil {
		return err
	}
	node := &v1alpha1.Node{}
	switch err := a.Get(ctx, client.ObjectKey{Name: name}, node); {
	case apierrors.IsNotFound(err):
		return fmt.Errorf("there is no node %q: see `quorate get nodes`; if it is evicted already, omit --replace", name)
	case err != nil:
		return err
	case slices.Contains(members, name):
		return fmt.Errorf("%s is up, not Down: power it off, or run `quorate leave` there", name)
	}
	if err := a.Delete(ctx, node, client.Preconditions{UID: &node.UID}); err != nil {
		return err
	}
	say(out, "Evicting %s. Kubeconfigs and Prometheus certificates that were made there stop working.", name)
	ctx, cancel := context.WithTimeout(ctx, evictionTimeout)
	defer cancel()
	// The revocation deletes all earlier tokens, so the new one has to wait for it.
	return await(ctx, "the eviction", func(ctx context.Context) error {
		keys := &corev1.Secret{}
		if err := a.Get(ctx, objects.Key(objects.KeysSecret), keys); err != nil {
			return err
		}
		gone := apierrors.IsNotFound(a.Get(ctx, client.ObjectKey{Name: name}, node))
		if !gone || pki.Lists(keys.Data, name) {
			return errors.New("the cluster still needs this node: see `quorate status`, and repeat the command")
		}
		return nil
	})
}
