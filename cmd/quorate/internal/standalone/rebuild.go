package standalone

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"path/filepath"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/quorate/internal/standalone/datadir"
	"github.com/quorate/quorate/cmd/quorate/internal/standalone/objects"
	"github.com/quorate/quorate/internal/backup"
	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/hostrecord"
	"github.com/quorate/quorate/internal/kept"
	"github.com/quorate/quorate/internal/progress"
	"github.com/quorate/quorate/pkg/snapshot"
)

const (
	rebuilding = hostrecord.Rebuilding
	// rebuildSource, in the data directory, passes the objects to `kubectl quorate restore`. Each attempt replaces it.
	rebuildSource = "rebuilt-from.json"
)

var errNothingToRebuild = errors.New("the API is running, so there is nothing to rebuild")

// rebuild is one attempt to rebuild the API.
//
// No attempt uses the data or the objects of an earlier one, which may be damaged or months old. It does not need them:
// the agent keeps its copy until a new API has all objects (O31), so that copy is always complete and the newest.
type rebuild struct {
	rebuildHost
	out    io.Writer
	root   datadir.Root
	member member
	copies saved
}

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
	r := &rebuild{rebuildHost: thisHost{api}, out: out, root: datadir.Default, member: m, copies: copies}
	return r.run(ctx)
}

func (r *rebuild) run(ctx context.Context) (err error) {
	// One probe may fail by chance, and a rebuild takes the place of an API that runs on another host.
	answers := r.answers(ctx)
	if !answers {
		answers = r.answers(ctx)
	}

	switch {
	case !answers:
		say(r.out, "Rebuilding the API on this host. That takes one or two minutes.")
		err = r.replaceAndServe(ctx)
	case r.member.Unfinished == rebuilding:
		err = r.completeRunning(ctx)
	default:
		err = errNothingToRebuild
	}
	if err != nil {
		return err
	}

	say(r.out, "The objects are restored. Waiting for the agent to run the API.")
	if err := await(ctx, "the control plane", r.groupReady); err != nil {
		return err
	}
	say(r.out, "The API now runs only on %s. A lost host can rejoin once it is repaired. "+
		"If you evict it instead, run `quorate reset` there before you reconnect it.", r.member.Node)
	return r.setUnfinished("")
}

func (r *rebuild) setUnfinished(command string) error {
	r.member.Unfinished = command
	return r.record(r.member)
}

// completeRunning finishes an interrupted rebuild whose API the agent has started since.
func (r *rebuild) completeRunning(ctx context.Context) error {
	state, err := r.readState(ctx)
	if err != nil {
		return err
	}

	if state.hasServer {
		// The data has moved to a disk or was rebuilt elsewhere, so the recorded rebuild ended long ago.
		if progress.Check(progress.Tie{Subject: "the API's host", Recorded: r.member.Node, Present: state.pinned}) != nil {
			return errors.Join(errNothingToRebuild, r.setUnfinished(""))
		}
	}
	if state.complete {
		return nil // whatever the API lacks now has been deleted on purpose
	}

	file, err := readHostCopy(ctx)
	if err != nil {
		return err
	}
	return r.fill(ctx, file)
}

func (r *rebuild) replaceAndServe(ctx context.Context) error {
	refused := r.refuses(ctx)
	unlock, err := r.lockData(ctx)
	if err != nil {
		return err
	}
	defer unlock()

	members, quorumErr := r.quorateMembers(ctx)
	file, copyErr := readHostCopy(ctx)
	if err := errors.Join(quorumErr, copyErr, r.checkSpace()); err != nil {
		return err
	}
	pinned, address, err := r.locate(file)
	if err != nil {
		return err
	}
	// refused says that the API's host has only outdated data.
	if pinned != r.member.Node && slices.Contains(members, pinned) && !refused {
		return fmt.Errorf("%s has the API's data and is up: run `quorate control-plane start` or this command there", pinned)
	}

	r.member.Cluster = file.Cluster.Name
	r.member.Address = address
	dir := r.root.Local()
	return inOrder(
		func() error { return r.setUnfinished(rebuilding) },
		func() error { return r.root.Retire(kept.Request{Reason: "the API was rebuilt", Hold: true}) },
		func() error { return dir.SetSettings(datadir.Settings{Cluster: file.Cluster.Name, Address: address}) },
		func() error { return dir.SetKeys(r.copies.Keys) },
		func() error {
			return r.serve(ctx, r.member.Node, func(ctx context.Context) error { return r.fill(ctx, file) })
		},
	)
}

// locate returns the host to which the API is pinned, if any, and the API's address.
func (r *rebuild) locate(file *backup.File) (pinned string, address netip.Prefix, err error) {
	if hasControlPlane(file) {
		address, err = netip.ParsePrefix(resourceOf(file, objects.AddressResource).Spec.IPAddress.Address)
		return pinOf(resourceOf(file, objects.ServerResource)), address, err
	}
	if r.member.Unfinished != rebuilding {
		return "", address, errNoControlPlane
	}

	// An earlier attempt has restored the objects, and was interrupted before its server had added the control plane.
	if r.member.Address.IsValid() {
		return r.member.Node, r.member.Address, nil
	}
	settings, err := r.root.Local().Settings() // older releases recorded the address only there
	return r.member.Node, settings.Address, err
}

// fill creates the saved objects in the new API. It can be repeated.
func (r *rebuild) fill(ctx context.Context, file *backup.File) error {
	// The server creates its resources again. Its group keeps its identity, so the former owner is fenced as usual.
	file.Resources = slices.DeleteFunc(file.Resources, func(r *v1alpha1.Resource) bool { return snapshot.IsControlPlane(r) })
	source, err := file.Encode()
	if err != nil {
		return err
	}

	path := filepath.Join(string(r.root.Local()), rebuildSource)
	// Without --force, restore would refuse because of the lost host.
	args := []string{"restore", path, "--force", "--timeout=20s", "--kubeconfig=" + credentials.AdminKubeconfig()}
	return inOrder(
		func() error { return durable.Replace(path, source, 0o600) },
		func() error { return r.createSaved(ctx, r.copies.Objects) },
		func() error { return run(ctx, "kubectl-quorate", args...) },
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

func inOrder(steps ...func() error) error {
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}
