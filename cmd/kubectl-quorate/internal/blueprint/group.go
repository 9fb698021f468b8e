package blueprint

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/nearest"
	"github.com/quorate/quorate/pkg/snapshot"
)

// maxWorkloadName leaves room for the longest suffix of a resource's name.
const maxWorkloadName = 63 - len("-container")

var inNewGroup = &Condition{Text: "to a new group", holds: func(f *Form) bool { return f.get("group") == "" }}

// groupSection asks where a workload goes: into a new group, or into an existing one of that mode.
func groupSection(example string, mode v1alpha1.GroupMode) Section {
	return Section{Title: "Name and group", Fields: []Field{
		nameField("Names the new group, and begins the name of each new resource.", example),
		{
			Name: NamespaceField, Label: "Namespace", Hint: "The namespace of the group and its resources.", required: always,
			discover: func(f *Form) []Choice { return plainChoices(f.allowedNamespaces()...) },
			detail:   func(f *Form) string { return listing("The Cluster allows", f.allowedNamespaces()) },
			fallback: func(f *Form) string {
				if names := f.allowedNamespaces(); len(names) == 1 {
					return names[0]
				}
				return ""
			},
		},
		{
			Name: "group", Label: "Existing group", Hint: "Adds the resources to this group instead of creating a new one.",
			discover: func(f *Form) []Choice { return f.groupChoices(mode) },
			paths:    []string{"spec.groupName", "spec.dependsOn"},
		},
		descriptionField(),
	}}
}

func placementSection() Section {
	return Section{Title: "Placement", Advanced: true, Fields: []Field{{
		Name: "preferred-owners", Label: "Preferred nodes", Type: Words, When: inNewGroup, discover: nodeChoices,
		Hint:   "The nodes that the group prefers, best first. It can still run on the others.",
		detail: func(f *Form) string { return listing("Nodes", choiceValues(nodeChoices(f))) },
		paths:  []string{"spec.preferredOwners"},
	}, {
		Name: "failback", Label: "Failback", Type: OneOf, When: given("preferred-owners", "with preferred nodes"),
		Hint: "What happens when a preferred node returns.", fallback: fixed(string(v1alpha1.FailbackNever)),
		Options: []Choice{
			{string(v1alpha1.FailbackNever), "The group stays where it is"}, {string(v1alpha1.FailbackImmediate), "The group moves back, with a short outage"},
		},
	}, {
		Name: "offline", Label: "Create offline", Type: Switch, When: inNewGroup, Hint: "Leaves the group offline until you bring it online.",
	}}}
}

// addGroup adds the new group, or checks the existing one.
func (d *draft) addGroup(mode v1alpha1.GroupMode) {
	if len(d.name()) > maxWorkloadName {
		d.fail(NameField, "use at most %d characters, because the names of the resources add a suffix", maxWorkloadName)
	}
	d.members = d.siblings()
	if name := d.get("group"); name != "" {
		switch g := find(d.objects.Groups, d.namespace(), name); {
		case g == nil:
			d.fail("group", "namespace %s has no group %q%s", d.namespace(), name, nearest.Hint(name, d.groupNames()))
		case snapshot.CoreOf(g) != "":
			d.fail("group", "only the manager may change the core group %s: choose another group", name)
		case g.DeletionTimestamp != nil:
			d.fail("group", "group %s is being deleted: choose another group", name)
		case modeOf(g) != mode:
			d.fail("group", "group %s has mode %s, and this wizard needs mode %s", name, modeOf(g), mode)
		case g.Spec.DesiredState != v1alpha1.DesiredOffline:
			d.prepare("The new resources start at once in group " + name + ", so prepare the hosts first.")
		}
		return
	}
	spec := v1alpha1.ResourceGroupSpec{ClusterName: d.objects.Name, Description: d.get("description"), PreferredOwners: d.words("preferred-owners")}
	for _, node := range spec.PreferredOwners {
		d.checkChoice("preferred-owners", node, choiceValues(nodeChoices(d.Form)))
	}
	spec.Failback.Policy = v1alpha1.FailbackPolicy(d.unlessDefault("failback", string(v1alpha1.FailbackNever)))
	if mode != v1alpha1.GroupModeFailover {
		spec.Mode = mode
	}
	if d.on("offline") {
		spec.DesiredState = v1alpha1.DesiredOffline
	}
	d.add("ResourceGroup", &v1alpha1.ResourceGroup{ObjectMeta: metav1.ObjectMeta{Namespace: d.namespace(), Name: d.name()}, Spec: spec})
}

func (d *draft) groupNames() []string {
	var names []string
	namespace := d.namespace()
	for _, g := range d.objects.Groups {
		if g.Namespace == namespace {
			names = append(names, g.Name)
		}
	}
	return names
}

// addResource adds a resource to the group. Its name is the form's name with a suffix.
func (d *draft) addResource(suffix string, t v1alpha1.ResourceType, parameters v1alpha1.ResourceParameters, needs ...*v1alpha1.Resource) *v1alpha1.Resource {
	r := &v1alpha1.Resource{
		ObjectMeta: metav1.ObjectMeta{Namespace: d.namespace(), Name: d.name() + "-" + suffix},
		Spec:       v1alpha1.ResourceSpec{GroupName: d.name(), Type: t, ResourceParameters: parameters},
	}
	if group := d.get("group"); group != "" {
		r.Spec.GroupName, r.Spec.Description = group, d.get("description")
	}
	for _, need := range needs {
		if need != nil {
			r.Spec.DependsOn = append(r.Spec.DependsOn, v1alpha1.Dependency{Name: need.Name})
		}
	}
	d.members = slices.Insert(d.members, 0, r)
	d.add("Resource", r)
	return r
}

// membersOf returns the group's resources of those types, in the order of the types.
func (d *draft) membersOf(types ...v1alpha1.ResourceType) []*v1alpha1.Resource {
	var resources []*v1alpha1.Resource
	for _, t := range types {
		for _, r := range d.members {
			if r.Spec.Type == t {
				resources = append(resources, r)
			}
		}
	}
	return resources
}

// foundation returns the disks, addresses and names that a program of the group depends on.
func (d *draft) foundation() []*v1alpha1.Resource {
	return d.membersOf(v1alpha1.TypePhysicalDisk, v1alpha1.TypeLoopbackDisk, v1alpha1.TypeReplicatedDisk, v1alpha1.TypeIPAddress, v1alpha1.TypeNetworkName)
}

// addServer adds a failover group with the disk, address and name that the form asks for.
func (d *draft) addServer() {
	d.addGroup(v1alpha1.GroupModeFailover)
	d.addDisk()
	d.addAddress()
}

func virtualServerWizard() *Wizard {
	return &Wizard{
		Kind: "virtual-server", Title: "Virtual server", build: (*draft).addServer,
		Summary:  "A group with a virtual IP, a name and optionally a disk, to which you add workloads later.",
		Examples: []string{"intranet --address 10.77.2.150", "orders --address 10.77.2.151 --disk /array/disk-3.img --dry-run -o yaml"},
		Sections: []Section{groupSection("my-server", v1alpha1.GroupModeFailover), addressSection(always, true), diskSection(nil), dnsSection(), placementSection()},
	}
}
