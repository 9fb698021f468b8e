package standalone

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"path/filepath"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/quorate/internal/standalone/datadir"
	"github.com/quorate/quorate/cmd/quorate/internal/standalone/objects"
	"github.com/quorate/quorate/cmd/quorate/internal/standalone/server"
	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/kept"
	"github.com/quorate/quorate/pkg/snapshot"
)

const rebuilding = "control-plane rebuild"

// rebuildSource is the agent's copy from before the rebuild. The agent may replace its own once it reaches the new API.
var rebuildSource = filepath.Join(string(datadir.Default.Local()), "rebuilt-from.json")

// Rebuild creates a new etcd on this host, and fills it from the host's copies. Earlier data is set aside or left on its disk.
func Rebuild(ctx context.Context, out io.Writer) error {
	m, err := readMember()
	if err != nil {
		return err
	}
	copies, err := hostSaves.newest()
	if err != nil {
		return fmt.Errorf("this host has no usable copy of the Secrets, so use another host: %w", err)
	}
	api, err := connect()
	if err != nil {
		return err
	}
	switch {
	case !api.answers(ctx):
		say(out, "Rebuilding the API on this host. That takes one or two minutes.")
		err = rebuildAndRun(ctx, m, api, copies)
	case m.Unfinished == rebuilding:
		err = api.restore(ctx, copies)
	default:
		err = errors.New("the API is running, so there is nothing to rebuild")
	}
	if err != nil {
		return err
	}
	say(out, "The objects are restored. Waiting for the agent to run the API.")
	if err := await(ctx, "the control plane", api.groupReady); err != nil {
		return err
	}
	say(out, "The API now runs only on %s. Evict any host that is lost, and run `quorate reset` there before you reconnect it.", m.Node)
	return m.finish()
}

func rebuildAndRun(ctx context.Context, m member, api *admin, copies saved) error {
	refused := api.refuses(ctx)
	unlock, err := server.LockData(ctx, time.Minute)
	if err != nil {
		return err
	}
	defer unlock()
	if m.Unfinished != rebuilding {
		if err := beginRebuild(ctx, m, copies, refused); err != nil {
			return err
		}
	}
	populate := func(ctx context.Context) error { return api.restore(ctx, copies) }
	return standIn(ctx, &server.Server{Node: m.Node, Rebuilt: true, Populate: populate})
}

// beginRebuild replaces the local data. refused says that the API's host has only outdated data.
func beginRebuild(ctx context.Context, m member, copies saved, refused bool) error {
	members, quorumErr := quorateMembers(ctx)
	file, copyErr := hostCopy(ctx)
	if err := errors.Join(quorumErr, copyErr, checkSpace()); err != nil {
		return err
	}
	pinned := pinOf(resourceOf(file, objects.ServerResource))
	if pinned != m.Node && slices.Contains(members, pinned) && !refused {
		return fmt.Errorf("%s has the API's data and is up: run `quorate control-plane start` or this command there", pinned)
	}
	address, err := netip.ParsePrefix(resourceOf(file, objects.AddressResource).Spec.IPAddress.Address)
	if err != nil {
		return err
	}
	// The server creates its resources again. Its group keeps its identity, so the former owner is fenced as usual.
	file.Resources = slices.DeleteFunc(file.Resources, func(r *v1alpha1.Resource) bool { return snapshot.IsControlPlane(r) })
	source, err := file.Encode()
	if err != nil {
		return err
	}
	dir := datadir.Default.Local()
	m.Unfinished = rebuilding
	return inOrder(
		func() error { return datadir.Default.Retire(kept.Request{Reason: "the API was rebuilt", Hold: true}) },
		func() error { return dir.SetSettings(datadir.Settings{Cluster: file.Cluster.Name, Address: address}) },
		func() error { return dir.SetKeys(copies.Keys) },
		func() error { return durable.Replace(rebuildSource, source, 0o600) },
		m.write,
	)
}

func (a *admin) createSaved(ctx context.Context, all []unstructured.Unstructured) error {
	for _, o := range all {
		o.SetResourceVersion("")
		o.SetUID("")
		o.SetOwnerReferences(nil) // the owners get new UIDs, so the garbage collector would delete the object
		err := a.Create(ctx, &o)
		if apierrors.IsAlreadyExists(err) && o.GetKind() == "Role" { // operators edit the package's Roles
			err = a.Update(ctx, &o)
		}
		namespaceDeleted := apierrors.IsNotFound(err)
		if client.IgnoreAlreadyExists(err) != nil && !namespaceDeleted {
			return fmt.Errorf("restoring %s %s: %w", o.GetKind(), client.ObjectKeyFromObject(&o), err)
		}
	}
	return nil
}

func (a *admin) restore(ctx context.Context, copies saved) error {
	if err := a.createSaved(ctx, copies.Objects); err != nil {
		return err
	}
	// Without --force, restore would refuse because of the lost host.
	return run(ctx, "kubectl-quorate", "restore", rebuildSource, "--force", "--timeout=20s", "--kubeconfig="+credentials.AdminKubeconfig())
}

func inOrder(steps ...func() error) error {
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}
