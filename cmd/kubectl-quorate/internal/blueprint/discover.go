package blueprint

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/overview"
	"github.com/quorate/quorate/pkg/snapshot"
)

// maxGroupChoices limits the suggestions in a large cluster. Typing narrows them down.
const maxGroupChoices = 100

func (f *Form) clusterSpec() *v1alpha1.ClusterSpec {
	if f.objects.Cluster == nil {
		return &v1alpha1.ClusterSpec{}
	}
	return &f.objects.Cluster.Spec
}

// allowedNamespaces returns the workload namespaces that allowedResourceTypes names explicitly.
func (f *Form) allowedNamespaces() []string {
	var names []string
	for _, entry := range f.clusterSpec().AllowedResourceTypes {
		names = append(names, entry.Namespaces...)
	}
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool { return name == "*" || name == v1alpha1.SystemNamespace })
}

// allowed collects a list from the entries of allowedResourceTypes that allow one of the types in the form's namespace.
func allowed[T comparable](f *Form, list func(*v1alpha1.AllowedResourceTypes) []T, types ...v1alpha1.ResourceType) []T {
	has := func(names []string, name string) bool {
		return slices.Contains(names, name) || slices.Contains(names, "*")
	}
	var items []T
	for _, entry := range f.clusterSpec().AllowedResourceTypes {
		if !has(entry.Namespaces, f.namespace()) || !slices.ContainsFunc(types, func(t v1alpha1.ResourceType) bool { return has(entry.Types, string(t)) }) {
			continue
		}
		for _, item := range list(&entry) {
			if !slices.Contains(items, item) {
				items = append(items, item)
			}
		}
	}
	return items
}

// listing returns a sentence such as "Nodes: a, b.", or "" if there are no items.
func listing(title string, items []string) string {
	const most = 8
	if len(items) == 0 {
		return ""
	}
	if len(items) > most {
		items = append(items[:most:most], fmt.Sprintf("and %d more", len(items)-most))
	}
	return title + ": " + strings.Join(items, ", ") + "."
}

func plainChoices(values ...string) []Choice {
	choices := make([]Choice, len(values))
	for i, value := range values {
		choices[i].Value = value
	}
	return choices
}

func nodeChoices(f *Form) []Choice {
	var choices []Choice
	for _, n := range f.objects.Nodes {
		choices = append(choices, Choice{n.Name, string(n.Status.State)})
	}
	return choices
}

func (f *Form) clientNetworks() []v1alpha1.ClusterNetwork {
	return slices.DeleteFunc(slices.Clone(f.clusterSpec().Networks), func(n v1alpha1.ClusterNetwork) bool { return !n.Role.ServesClients() })
}

func describeNetworks(networks []v1alpha1.ClusterNetwork) []string {
	var texts []string
	for _, n := range networks {
		texts = append(texts, n.Name+" ("+strings.Join(n.CIDRs, ", ")+")")
	}
	return texts
}

// networkOf returns the network and the subnet that contain an address. The name is empty if none does.
func networkOf(networks []v1alpha1.ClusterNetwork, address netip.Addr) (v1alpha1.ClusterNetwork, netip.Prefix) {
	for _, n := range networks {
		for _, cidr := range n.CIDRs {
			if subnet, err := netip.ParsePrefix(cidr); err == nil && subnet.Contains(address) {
				return n, subnet
			}
		}
	}
	return v1alpha1.ClusterNetwork{}, netip.Prefix{}
}

// hostPart parses an address with or without a prefix length. The result is invalid if the text is.
func hostPart(text string) netip.Addr {
	text, _, _ = strings.Cut(text, "/")
	address, _ := netip.ParseAddr(text)
	return address
}

func unusedDisks(o *snapshot.Objects) []overview.Disk {
	if !slices.ContainsFunc(o.Nodes, func(n *v1alpha1.Node) bool { return n.Status.Agent != nil && len(n.Status.Agent.UnusedDisks) > 0 }) {
		return nil
	}
	return slices.DeleteFunc(overview.Disks(o), func(d overview.Disk) bool { return len(d.Resources) > 0 })
}

// unusedDisk returns what the nodes report about a device, or nil.
func (f *Form) unusedDisk(device string) *overview.Disk {
	disks := f.unusedDisks()
	if i := slices.IndexFunc(disks, func(d overview.Disk) bool { return d.Device == device }); i >= 0 {
		return &disks[i]
	}
	return nil
}

// diskChoices offers the unused disks that are blank or hold one of the file systems.
func (f *Form) diskChoices(fileSystems ...string) []Choice {
	var choices []Choice
	for _, d := range f.unusedDisks() {
		usable := d.Free || d.Reservation != string(v1alpha1.ReservationNone) && slices.Contains(fileSystems, d.Holds)
		if usable && d.Device != witnessDevice(f.objects.Quorum) {
			choices = append(choices, Choice{d.Device, fmt.Sprintf("%s, %s, seen by %s", d.Size, cmp.Or(d.Holds, "blank"), overview.Count(len(d.SeenBy), "node"))})
		}
	}
	return choices
}

// find looks an object up in a sorted list. It returns nil if there is none.
func find[T metav1.Object](list []T, namespace, name string) (object T) {
	i, found := slices.BinarySearchFunc(list, name, func(o T, name string) int {
		return cmp.Or(cmp.Compare(o.GetNamespace(), namespace), cmp.Compare(o.GetName(), name))
	})
	if found {
		object = list[i]
	}
	return object
}

func modeOf(g *v1alpha1.ResourceGroup) v1alpha1.GroupMode {
	return cmp.Or(g.Spec.Mode, v1alpha1.GroupModeFailover)
}

func (f *Form) groupChoices(mode v1alpha1.GroupMode) []Choice {
	var choices []Choice
	namespace, typed := f.namespace(), f.typed("group")
	for _, g := range f.objects.Groups {
		if g.Namespace == namespace && modeOf(g) == mode && strings.Contains(g.Name, typed) && snapshot.CoreOf(g) == "" {
			if choices = append(choices, Choice{Value: g.Name}); len(choices) == maxGroupChoices {
				break
			}
		}
	}
	return choices
}

// siblings returns the resources of the existing group that the form adds to.
func (f *Form) siblings() []*v1alpha1.Resource {
	group, namespace := f.get("group"), f.namespace()
	if group == "" {
		return nil
	}
	var resources []*v1alpha1.Resource
	for _, r := range f.objects.Resources {
		if r.Spec.GroupName == group && r.Namespace == namespace && r.DeletionTimestamp == nil {
			resources = append(resources, r)
		}
	}
	return resources
}

func isMounted(r *v1alpha1.Resource) bool { return snapshot.MountPath(r) != "" }

func isAddress(r *v1alpha1.Resource) bool { return r.Spec.IPAddress != nil }

// firstThat returns the first resource that matches, or nil.
func firstThat(resources []*v1alpha1.Resource, matches func(*v1alpha1.Resource) bool) *v1alpha1.Resource {
	if i := slices.IndexFunc(resources, matches); i >= 0 {
		return resources[i]
	}
	return nil
}
