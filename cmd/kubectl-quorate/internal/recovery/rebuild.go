package recovery

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
	"github.com/quorate/quorate/internal/backup"
	"github.com/quorate/quorate/internal/manual"
)

// maxListed limits the lines of a list in a message.
const maxListed = 20

// rebuilder puts the objects of a backup into an API server. Every step can be repeated.
type rebuilder struct {
	*options
	api  client.Client
	file *backup.File
	out  io.Writer
}

func (r *rebuilder) say(format string, args ...any) { _, _ = fmt.Fprintf(r.out, format+"\n", args...) }

func (r *rebuilder) rebuild(ctx context.Context, refill bool) error {
	all, err := readAll(ctx, r.api)
	if err != nil {
		return err
	}
	if err := conflict(r.file, all); err != nil {
		return refused(err)
	}
	existing := all.of(r.file.Cluster.Name)
	if existing.Cluster != nil && existing.Cluster.Status.ClusterID != "" {
		return r.refill(ctx, all, refill)
	}
	if err := r.checkPermissions(ctx); err != nil {
		return err
	}
	risks, err := r.missingSecrets(ctx)
	if err != nil {
		return err
	}
	if err := errors.Join(hostConflict(r.file, existing.Nodes), r.accept(slices.Concat(differences(r.file, all), additions(r.file, existing), risks))); err != nil {
		return refused(err)
	}
	missing := all.missing(r.file)
	if r.dryRun {
		r.say("Would create %d of %d objects. The hosts were not asked.%s", len(missing), len(saved(r.file)), list(labels(missing)))
		return nil
	}
	nodes, err := r.askHosts(ctx, missing, existing.Cluster != nil && existing.Cluster.Annotations[v1alpha1.RecoveringAnnotation] != "")
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(nodes, func(n *v1alpha1.Node) bool { return n.Status.Agent == nil || n.Status.Agent.ClusterID != "" }) {
		return r.formAnew(ctx, all)
	}
	if err := r.takeOver(ctx); err != nil {
		return fmt.Errorf("%w\nThe hosts keep running their groups. Run the command again to finish", err)
	}
	r.say(manual.Commands("Cluster %s has its identity back. Check it with: kubectl quorate status"), r.file.Cluster.Name)
	return nil
}

func refused(err error) error { return cli.BadInput(fmt.Errorf("%w\nNothing was changed", err)) }

// accept returns an error that lists the risks, or prints them if the operator has accepted them.
func (r *rebuilder) accept(risks []string) error {
	switch {
	case len(risks) == 0:
	case r.force:
		r.say("Proceeding despite:%s", list(risks))
	default:
		return fmt.Errorf("this may disturb running groups; correct the following, or give --force:%s", list(risks))
	}
	return nil
}

// refill handles an API that has the cluster. A missing object was deleted, so the hosts have stopped it, and it returns as a new one.
// Unless that is wanted, it is done only if the API has no groups: the manager has then taken over hosts that ran nothing.
func (r *rebuilder) refill(ctx context.Context, all contents, wanted bool) error {
	missing := all.missing(r.file)
	hasGroups := slices.ContainsFunc(all.of(r.file.Cluster.Name).Groups, func(g *v1alpha1.ResourceGroup) bool { return !isCore(g) })
	if !wanted && hasGroups && len(missing) > 0 {
		return refused(fmt.Errorf("the API server has this cluster, but lacks these objects of the copy; they may have been deleted on purpose, "+
			manual.Commands("so create them with kubectl quorate restore:%s"), list(labels(missing))))
	}
	r.say("The API server has this cluster, so its existing objects stay as they are.%s", list(differences(r.file, all)))
	if r.dryRun {
		r.say("Would create %d objects.%s", len(missing), list(labels(missing)))
		return nil
	}
	if len(missing) == 0 {
		r.say("To undo a deletion, restore the output of `quorate-agent backup --previous` (" + manual.URL + "how-to/recover.md).")
	}
	if err := r.undeleteData(ctx, all); err != nil {
		return err
	}
	return r.createAsNew(ctx, missing)
}

// formAnew creates the objects for hosts that belong to no cluster.
func (r *rebuilder) formAnew(ctx context.Context, all contents) error {
	r.say("No host belongs to a cluster, so they will form a new one. Its disks may still have the old cluster's reservation keys.")
	for _, resource := range r.withData(all) {
		if err := r.reinstate(ctx, backup.ForNewCluster(resource)); err != nil {
			return err
		}
	}
	return r.createAsNew(ctx, all.missing(r.file))
}

// createAsNew creates objects without their saved identities.
func (r *rebuilder) createAsNew(ctx context.Context, missing []client.Object) error {
	if err := errors.Join(r.createAll(ctx, missing), inParallel(ctx, saved(r.file), r.returnFields), r.markRecovering(ctx, false)); err != nil {
		return err
	}
	r.say("Created %d objects.%s", len(missing), list(labels(missing)))
	return nil
}

// checkPermissions refuses a user who could create the objects but not give them their identities.
func (r *rebuilder) checkPermissions(ctx context.Context) error {
	for _, resource := range []string{"clusters", "nodes", "resourcegroups", "resources"} {
		allowed, err := r.mayPatchStatus(ctx, resource, client.ObjectKey{})
		if err != nil {
			return err
		}
		if !allowed {
			return refused(fmt.Errorf("you may not patch the status of %s.quorate.io: use credentials with the role cluster-admin", resource))
		}
	}
	return nil
}

// mayPatchStatus asks about one object, or with an empty key about all objects of the kind.
func (r *rebuilder) mayPatchStatus(ctx context.Context, resource string, key client.ObjectKey) (bool, error) {
	review := &authorizationv1.SelfSubjectAccessReview{}
	review.Spec.ResourceAttributes = &authorizationv1.ResourceAttributes{
		Verb: "patch", Group: v1alpha1.SchemeGroupVersion.Group, Resource: resource, Subresource: "status",
		Namespace: key.Namespace, Name: key.Name,
	}
	if err := r.api.Create(ctx, review); err != nil {
		return false, fmt.Errorf("checking your permissions: %w", err)
	}
	return review.Status.Allowed, nil
}

func (r *rebuilder) missingSecrets(ctx context.Context) ([]string, error) {
	var found []string
	for _, key := range secretsOf(r.file) {
		secret := &metav1.PartialObjectMetadata{}
		secret.SetGroupVersionKind(corev1.SchemeGroupVersion.WithKind("Secret"))
		switch err := r.api.Get(ctx, key, secret); {
		case apierrors.IsNotFound(err):
			found = append(found, fmt.Sprintf("the Secret %s does not exist: create it", key))
		case err != nil:
			return nil, fmt.Errorf("looking for the Secret %s: %w", key, err)
		}
	}
	return found, nil
}

// askHosts checks the backup against the agents' reports. An agent can report only in its Node, so this creates the missing Nodes, and
// removes them again if it refuses the backup.
func (r *rebuilder) askHosts(ctx context.Context, missing []client.Object, resumed bool) ([]*v1alpha1.Node, error) {
	created := slices.DeleteFunc(slices.Clone(missing), func(o client.Object) bool {
		_, isNode := o.(*v1alpha1.Node)
		return !isNode
	})
	if err := r.markRecovering(ctx, true); err != nil {
		return nil, err
	}
	if err := r.createAll(ctx, created); err != nil {
		return nil, err
	}
	r.say("Waiting for the agents to report.")
	nodes, err := r.awaitReports(ctx)
	if err != nil {
		return nil, err
	}
	if err = hostConflict(r.file, nodes); err == nil {
		err = r.accept(hostRisks(r.file, nodes))
	}
	if err == nil {
		return nodes, nil
	}
	for _, n := range created {
		if failed := r.remove(ctx, n); failed != nil {
			return nil, errors.Join(err, failed)
		}
	}
	// An interrupted recovery may have written some identities, so the manager must go on waiting for it.
	if !resumed {
		if failed := r.markRecovering(ctx, false); failed != nil {
			return nil, errors.Join(err, failed)
		}
	}
	return nil, refused(err)
}

func labels(objects []client.Object) []string {
	out := make([]string, len(objects))
	for i, o := range objects {
		out[i] = label(o)
	}
	return out
}

// list formats lines to follow a sentence.
func list(lines []string) string {
	if len(lines) > maxListed {
		lines = append(slices.Clone(lines[:maxListed]), fmt.Sprintf("and %d more", len(lines)-maxListed))
	}
	return strings.Join(append([]string{""}, lines...), "\n  ")
}
