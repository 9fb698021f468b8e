package pacemaker

import (
	"cmp"
	"slices"
	"strings"

	apiresource "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
)

// Bounds of the API.
const (
	maxOwners     = 64
	maxQuantities = 16
)

func (im *importer) newGroup(name, origin string) *v1alpha1.ResourceGroup {
	return &v1alpha1.ResourceGroup{
		TypeMeta:   metav1.TypeMeta{APIVersion: v1alpha1.SchemeGroupVersion.String(), Kind: "ResourceGroup"},
		ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: im.opts.Namespace},
		Spec:       v1alpha1.ResourceGroupSpec{ClusterName: im.name, Description: bounded("Imported from Pacemaker: "+origin, 1024)},
	}
}

// holdHomeless keeps the units Offline that no node may run.
func (im *importer) holdHomeless() {
	for _, u := range im.units {
		if len(u.allowed(im.c.nodes)) > 0 || len(im.c.nodes) == 0 {
			continue
		}
		for _, p := range u.primitives() {
			im.hold(p, u.main.at, "the location constraints of %s allow no node; set possibleOwners", u.main.id)
		}
	}
}

// makeGroup makes the ResourceGroup and the Resources of a unit.
func (im *importer) makeGroup(u *unit) {
	var origins []string
	for _, r := range u.resources {
		if (end{resource: r}).imported() {
			origins = append(origins, string(r.kind)+" "+r.id)
			im.settleParent(r)
		}
	}
	g := im.newGroup(u.name, strings.Join(origins, ", "))
	all := slices.DeleteFunc(u.primitives(), func(p *primitive) bool { return !p.imported() })
	g.Spec.AntiAffinityClasses, g.Spec.Affinity = u.classes, u.affinity
	g.Spec.Priority, g.Spec.Requests, g.Spec.Maintenance = im.priority(all), im.requests(all), im.maintenance(u, all)
	if u.balanced {
		g.Spec.Mode = v1alpha1.GroupModeLoadBalanced
	}
	for _, name := range u.dependsOn {
		g.Spec.DependsOn = append(g.Spec.DependsOn, v1alpha1.GroupReference{Name: name})
	}
	im.prefer(u, all, g)
	owners := im.possibleOwners(u, g)
	anyOnline := slices.ContainsFunc(all, (*primitive).runs)
	if !anyOnline {
		g.Spec.DesiredState = v1alpha1.DesiredOffline
	}
	for _, p := range all {
		if r := p.made; r != nil {
			r.Spec.GroupName, r.Spec.PossibleOwners = g.Name, owners
			if anyOnline && p.unavailable() != "" {
				r.Spec.DesiredState = v1alpha1.DesiredOffline
			}
			if r.Spec.ReplicatedDisk != nil {
				r.Spec.PossibleOwners = im.ownerNames(u.allowed(im.c.nodes))
			}
			im.restart(p)
			for _, disk := range p.disks {
				disk.Spec.GroupName = g.Name
				disk.Spec.DesiredState = r.Spec.DesiredState
			}
			im.result.Resources = append(append(im.result.Resources, p.disks...), r)
		}
		im.result.Origins[p.at.id()] = cmp.Or(p.into, p).made
		im.settlePrimitive(p)
	}
	im.result.Groups = append(im.result.Groups, g)
}

// explanations say what is lost with some meta-attributes.
var explanations = map[string]string{
	"allow-migrate":   "only a VirtualMachine migrates live: Quorate stops this resource, and starts it on the other node",
	"multiple-active": "Quorate refuses to start a service that already runs, and does not search other nodes for it",
	"critical":        "a resource that keeps failing moves its whole group; restart.policy: RestartNoFailover prevents that",
	"requires":        "every resource needs quorum, and proof that its previous owner has stopped",
}

// settlePrimitive reports the settings of an imported primitive that were not carried over.
func (im *importer) settlePrimitive(p *primitive) {
	im.operations(p)
	p.meta.accept("allow-migrate", false)
	p.meta.accept("critical", true)
	for i := range p.meta {
		switch pair := &p.meta[i]; {
		case slices.Contains(parentOptions, pair.name):
		case pair.name == "remote-node":
			im.tell(NotImported, pair, "run an agent in the guest and add it as a Node", "%s is imported, but the guest is not a node of the cluster", p.id)
			im.record(pair.at, false)
		case !pair.used && p.fate != kept:
			im.tell(Note, pair, "", "this meta-attribute does not apply to %s, which has no Resource of its own", p.id)
		case !pair.used && explanations[pair.name] != "":
			im.tell(NotImported, pair, "", "%s", explanations[pair.name])
		}
	}
	im.settle(slices.DeleteFunc(slices.Clone(p.meta), func(pair nv) bool { return slices.Contains(parentOptions, pair.name) }), "meta-attribute")
	im.settle(p.params, "parameter of "+p.id)
	im.settle(p.utilization, "utilization")
}

func (im *importer) maintenance(u *unit, all []*primitive) bool {
	found := false
	for _, p := range all {
		if managed, maintenance := p.meta.takeBool("is-managed", true), p.meta.takeBool("maintenance", false); !managed || maintenance {
			found = true
			im.report.add(Changed, p.at, "set spec.maintenance to false when Quorate should manage the group",
				"%s has is-managed=%t and maintenance=%t: the whole group %s is in maintenance", p.id, managed, maintenance, u.name)
		}
	}
	return found
}

// priority maps Pacemaker's numbers to Quorate's levels. 0, Pacemaker's default, is the middle one.
func (im *importer) priority(all []*primitive) *int32 {
	var highest, lowest int
	for _, p := range all {
		n, ok := parseScore(p.meta.value("priority"))
		if highest, lowest = max(highest, n), min(lowest, n); ok && n != 0 {
			im.tell(Changed, p.meta.find("priority"), "", "a positive priority gives the group priority 3000, and a negative one 1000")
		} else if ok {
			p.meta.take("priority")
		}
	}
	switch {
	case highest > 0:
		return new(int32(3000))
	case lowest < 0:
		return new(int32(1000))
	}
	return nil
}

// requests are the sum of the members' utilization.
func (im *importer) requests(all []*primitive) v1alpha1.Quantities {
	var sum v1alpha1.Quantities
	for _, p := range all {
		sum = im.addQuantities(sum, p.utilization)
	}
	return sum
}

// addQuantities adds utilization attributes to a sum, if the CIB's placement strategy uses them.
func (im *importer) addQuantities(sum v1alpha1.Quantities, list nvs) v1alpha1.Quantities {
	strategy := cmp.Or(im.c.properties.value("placement-strategy"), "default")
	for i := range list {
		a := &list[i]
		q, err := apiresource.ParseQuantity(a.value)
		total, known := sum[a.name]
		switch {
		case strategy == "default":
			im.tell(Note, a, "", "Pacemaker ignores utilization under the default placement-strategy, so it is not carried over")
		case err == nil && strings.Trim(a.value, "0123456789") == "" && len(a.value) < 18 && len(a.name) <= maxName && (known || len(sum) < maxQuantities):
			if sum == nil {
				sum = v1alpha1.Quantities{}
			}
			q.Add(total)
			a.used, sum[a.name] = true, apiresource.MustParse(q.String())
		}
	}
	return sum
}
