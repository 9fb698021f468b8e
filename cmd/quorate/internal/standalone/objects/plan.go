package objects

import (
	"context"
	_ "embed"
	"errors"
	"net/netip"
	"reflect"
	"slices"
	"strings"

	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/quorate/internal/standalone/datadir"
	"github.com/quorate/quorate/pkg/snapshot"
)

//go:embed protection.yaml
var protection string

// Plan determines the control plane's group.
type Plan struct {
	Cluster string
	Address netip.Prefix
	// Pinned is the node that has the data. It is empty once the data is on Disk.
	Pinned string
	Disk   datadir.Disk
}

// Apply creates or updates the group and the policy that protects it. api must act as User.
//
// A disk takes three calls. The first adds it to the group. Once it is online, the second changes the server's command, so the
// server restarts and moves its data. The third, by the restarted server, removes the pin.
func (p Plan) Apply(ctx context.Context, api client.Client) error {
	if p.Pinned == "" && !p.Disk.Usable() {
		return errors.New("the data is on a disk, but its file disk.json does not name that disk; the group stays unchanged")
	}
	if err := p.allow(ctx, api); err != nil {
		return err
	}
	fill := strings.NewReplacer("$CLUSTER", p.Cluster, "$USER", User, "$PINNED", p.Pinned, "$NETWORK", ClientNetwork, "$ADDRESS", p.Address.Addr().String())
	if err := applyYAML(ctx, api, fill.Replace(protection)); err != nil {
		return err
	}
	diskOnline, err := p.applyDisk(ctx, api)
	if err != nil {
		return err
	}
	if err := p.applyResource(ctx, api, ServerResource, p.serverSpec(diskOnline || p.Pinned == "")); err != nil {
		return err
	}
	if err := p.applyResource(ctx, api, AddressResource, p.addressSpec()); err != nil {
		return err
	}
	group := &v1alpha1.ResourceGroup{ObjectMeta: p.metadata(snapshot.ControlPlaneGroup)}
	_, err = controllerutil.CreateOrPatch(ctx, api, group, func() error {
		group.Spec = p.groupSpec()
		return nil
	})
	return err
}

func (p Plan) allow(ctx context.Context, api client.Client) error {
	cluster := &v1alpha1.Cluster{}
	if err := api.Get(ctx, client.ObjectKey{Name: p.Cluster}, cluster); err != nil {
		return err
	}
	patch := client.MergeFromWithOptions(cluster.DeepCopy(), client.MergeFromWithOptimisticLock{})
	want, entries := p.allowance(), cluster.Spec.AllowedResourceTypes
	if slices.ContainsFunc(entries, func(a v1alpha1.AllowedResourceTypes) bool { return reflect.DeepEqual(a, want) }) {
		return nil
	}
	if i := slices.IndexFunc(entries, func(a v1alpha1.AllowedResourceTypes) bool { return a.Name == want.Name }); i >= 0 {
		entries[i] = want
	} else {
		cluster.Spec.AllowedResourceTypes = append(cluster.Spec.AllowedResourceTypes, want)
	}
	return api.Patch(ctx, cluster, patch)
}

func (p Plan) applyResource(ctx context.Context, api client.Client, name string, spec v1alpha1.ResourceSpec) error {
	r := &v1alpha1.Resource{ObjectMeta: p.metadata(name)}
	spec.GroupName = snapshot.ControlPlaneGroup
	_, err := controllerutil.CreateOrPatch(ctx, api, r, func() error {
		r.Spec = spec
		return nil
	})
	return err
}

func (p Plan) applyDisk(ctx context.Context, api client.Client) (online bool, err error) {
	disk := &v1alpha1.Resource{}
	if err := api.Get(ctx, Key(DiskResource), disk); client.IgnoreNotFound(err) != nil {
		return false, err
	}
	if !p.Disk.Usable() {
		if disk.Name == "" {
			return false, nil
		}
		// The server must stop depending on the disk first, or it would go offline with it.
		if err := p.applyResource(ctx, api, ServerResource, p.serverSpec(false)); err != nil {
			return false, err
		}
		return false, client.IgnoreNotFound(api.Delete(ctx, disk))
	}
	online = disk.Status.State == v1alpha1.ResourceOnline && disk.DeletionTimestamp == nil
	if p.Disk.Type != v1alpha1.TypeReplicatedDisk {
		return online, p.applyResource(ctx, api, DiskResource, p.sharedDiskSpec())
	}
	nodes := &v1alpha1.NodeList{}
	if err := api.List(ctx, nodes); err != nil {
		return false, err
	}
	replicas := p.replicas(disk.Spec.PossibleOwners, nodes.Items)
	if len(replicas) < 2 {
		return false, nil
	}
	return online, p.applyResource(ctx, api, DiskResource, p.replicatedDiskSpec(replicas))
}

// replicas chooses up to two nodes for a ReplicatedDisk. A node keeps its copy until its Node is gone.
func (p Plan) replicas(current []string, nodes []v1alpha1.Node) []string {
	var keep, spare []string
	for _, n := range nodes {
		switch {
		case n.Name == p.Pinned || slices.Contains(current, n.Name):
			keep = append(keep, n.Name)
		case n.Spec.ClusterName == p.Cluster && n.Status.State == v1alpha1.NodeUp:
			spare = append(spare, n.Name)
		}
	}
	chosen := slices.Concat(keep, spare)
	return slices.Sorted(slices.Values(chosen[:min(2, len(chosen))]))
}
