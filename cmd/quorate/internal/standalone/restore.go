package standalone

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/netip"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/quorate/internal/standalone/objects"
	"github.com/quorate/quorate/internal/backup"
	"github.com/quorate/quorate/internal/reinstate"
	"github.com/quorate/quorate/pkg/snapshot"
)

// savedNodes names the ConfigMap that has the Nodes of a backup until their hosts join. They cannot exist earlier,
// because the first host must have quorum alone.
const savedNodes = "quorate-restored-nodes"

// readBackup reads the file of --from, if there is one, and takes the cluster's name and address from it.
func (o *InitOptions) readBackup() (*fullBackup, error) {
	if o.From == "" {
		return nil, nil
	}
	from, err := readFullBackup(o.From)
	if err != nil {
		return nil, err
	}
	o.Cluster = from.Cluster.Name
	o.Address = cmp.Or(o.Address, resourceOf(from.File, objects.AddressResource).Spec.IPAddress.Address)
	return from, nil
}

// checkHost refuses a host to which the saved objects do not apply.
func (b *fullBackup) checkHost(node string, vip netip.Addr) error {
	var names []string
	for _, n := range b.Nodes {
		names = append(names, n.Name)
	}
	if !slices.Contains(names, node) {
		return fmt.Errorf("the backup has no node %s: give --node with one of %s", node, strings.Join(names, ", "))
	}
	for _, n := range b.Cluster.Spec.Networks {
		holds := func(cidr string) bool {
			subnet, _ := netip.ParsePrefix(cidr)
			return subnet.Contains(vip)
		}
		if n.Name == objects.ClientNetwork && !slices.ContainsFunc(n.CIDRs, holds) {
			return fmt.Errorf("%s is not in the saved network %s: restore on hosts in that subnet", vip, n.CIDRs)
		}
	}
	return nil
}

// applyTo gives the objects of a new cluster their saved settings. The quorum configuration stays that of a single
// host, and the heartbeat key is new, which keeps former hosts out.
func (b *fullBackup) applyTo(initial []client.Object) {
	for _, object := range initial {
		switch o := object.(type) {
		case *v1alpha1.Cluster:
			o.ObjectMeta = metadataOf(b.Cluster)
			key := o.Spec.Heartbeat.KeySecretRef
			o.Spec = b.Cluster.Spec
			o.Spec.Heartbeat.KeySecretRef = key
			o.Spec.RequireFencing = false // no new host meets these two yet
			o.Spec.RequireValidation = false
		case *v1alpha1.Node:
			at := slices.IndexFunc(b.Nodes, func(n *v1alpha1.Node) bool { return n.Name == o.Name })
			restoreNode(o, b.Nodes[at])
			o.Spec.Votes = nil
			o.Spec.Role = ""
		}
	}
}

func metadataOf(o metav1.Object) metav1.ObjectMeta {
	return metav1.ObjectMeta{
		Namespace: o.GetNamespace(), Name: o.GetName(), Labels: o.GetLabels(), Annotations: o.GetAnnotations(),
	}
}

// restoreNode copies the settings that do not depend on the machine. A saved fence device may switch another machine
// now, and would then give a false proof that this one is off.
func restoreNode(node, saved *v1alpha1.Node) {
	own := node.Spec
	node.ObjectMeta = metadataOf(saved)
	node.Spec = saved.Spec
	node.Spec.Addresses = own.Addresses
	node.Spec.HostName = own.HostName
	node.Spec.Fencing = nil
	node.Spec.FencingPolicy = ""
}

// workloads returns the groups and resources. The groups are offline, because their data may not be back yet, and a
// former host may still run them.
func (b *fullBackup) workloads() []client.Object {
	var all []client.Object
	for _, g := range b.Groups {
		all = append(all, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: g.Namespace}})
		group := &v1alpha1.ResourceGroup{ObjectMeta: metadataOf(g), Spec: g.Spec}
		group.Spec.DesiredState = v1alpha1.DesiredOffline
		all = append(all, group)
	}
	for _, r := range b.Resources {
		resource := &v1alpha1.Resource{ObjectMeta: metadataOf(r), Spec: r.Spec}
		backup.Inherit(resource, backup.ForNewCluster(r))
		all = append(all, resource)
	}
	return slices.DeleteFunc(all, func(o client.Object) bool {
		return snapshot.IsControlPlane(o) || o.GetLabels()[v1alpha1.CoreGroupLabel] != ""
	})
}

// restoreBackup fills a running cluster. It can be repeated.
func (a *admin) restoreBackup(ctx context.Context, out io.Writer, b *fullBackup) error {
	nodes := &corev1.ConfigMap{Data: map[string]string{}}
	nodes.ObjectMeta = metav1.ObjectMeta{Namespace: v1alpha1.SystemNamespace, Name: savedNodes}
	for _, n := range b.Nodes {
		raw, err := json.Marshal(&v1alpha1.Node{ObjectMeta: metadataOf(n), Spec: n.Spec})
		if err != nil {
			return err
		}
		nodes.Data[n.Name] = string(raw)
	}
	if err := client.IgnoreAlreadyExists(a.Create(ctx, nodes)); err != nil {
		return err
	}
	if err := a.createSaved(ctx, b.others); err != nil {
		return err
	}
	for _, o := range b.workloads() {
		if err := a.createWorkload(ctx, o); err != nil {
			return err
		}
	}
	b.sayNextSteps(out)
	return nil
}

func (a *admin) createWorkload(ctx context.Context, o client.Object) error {
	if r, isResource := o.(*v1alpha1.Resource); isResource {
		return reinstate.Resource(ctx, a, r)
	}
	if err := client.IgnoreAlreadyExists(a.Create(ctx, o)); err != nil {
		return fmt.Errorf("restoring %s: %w", client.ObjectKeyFromObject(o), err)
	}
	return nil
}

func (b *fullBackup) sayNextSteps(out io.Writer) {
	say(out, "Restored the backup of %s. Its groups are offline until you run `quorate online GROUP`.",
		b.Time.Format("2006-01-02 15:04 MST"))
	if slices.ContainsFunc(b.Resources, backup.HasHeldData) {
		say(out, "Put their data back first. A disk or database that has held data is not created again empty.")
	}
	if len(b.others) == 0 {
		say(out, "It had no Secrets or roles: create them again.")
	}
	if b.Quorum != nil && b.Quorum.Spec.Witness != nil {
		say(out, "Add the witness again when the other hosts have joined.")
	}
	if slices.ContainsFunc(b.Nodes, func(n *v1alpha1.Node) bool { return len(n.Spec.Fencing) > 0 }) {
		say(out, "Set up fencing again. The ConfigMap %s has the former settings.", objects.Key(savedNodes))
	}
	if b.Cluster.Spec.RequireFencing || b.Cluster.Spec.RequireValidation {
		say(out, "requireFencing and requireValidation are off. Set them again with `quorate edit cluster`.")
	}
}

// completeNode gives a joining host's Node its settings from a restored backup, if there are any.
func (a *admin) completeNode(ctx context.Context, node *v1alpha1.Node) error {
	nodes := &corev1.ConfigMap{}
	if err := a.Get(ctx, objects.Key(savedNodes), nodes); err != nil || nodes.Data[node.Name] == "" {
		return client.IgnoreNotFound(err)
	}
	saved := &v1alpha1.Node{}
	if err := json.Unmarshal([]byte(nodes.Data[node.Name]), saved); err != nil {
		return fmt.Errorf("reading %s in the ConfigMap %s: %w", node.Name, objects.Key(savedNodes), err)
	}
	restoreNode(node, saved)
	return nil
}
