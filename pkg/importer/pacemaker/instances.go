package pacemaker

import (
	"net/netip"
	"slices"
	"strconv"
)

// A globally unique clone becomes one resource for each instance, with Pacemaker's ids: NAME:0, NAME:1 and so on.

// Bounds of the copies that an import makes.
const (
	maxInstances = 64
	maxCopies    = 10_000
)

// unique reports whether the instances of a clone differ from each other.
func (r *resource) unique() bool {
	instances, limited := r.number("clone-max")
	return r.kind == kindClone && truth(r.options.value("globally-unique"), r.perNode() > 1) && (!limited || instances > 1)
}

// perNode is the number of instances that one node may run.
func (r *resource) perNode() int {
	if n, ok := r.number("clone-node-max"); ok {
		return n
	}
	return 1
}

func (r *resource) promotes() bool {
	return truth(r.options.value("promotable"), false) || r.at.name == "master"
}

func (p *primitive) hasAddressRange() bool {
	return p.is("IPaddr2") && truth(p.params.value("unique_clone_address"), false)
}

// copyable reports whether several Resources can have the primitive's settings. They cannot share an address, a disk or a unit.
func (p *primitive) copyable() bool {
	if p.hasAddressRange() {
		_, err := netip.ParseAddr(p.params.value("ip"))
		return err == nil
	}
	return p.class == "ocf" && !p.isDRBD() && !p.is(nfsAgents...) && !p.is("IPaddr2", "IPaddr", "IPv6addr", "Filesystem", "LVM-activate", "LVM")
}

// splitClones replaces the unique clones by their instances.
func (im *importer) splitClones() {
	var all []*resource
	copied := 0
	for _, r := range im.c.resources {
		count, limited := r.number("clone-max")
		if !limited {
			count = len(im.c.nodes)
		}
		if !r.unique() || r.promotes() || r.perNode() == 0 || count == 0 || count > maxInstances || copied+count*len(r.primitives) > maxCopies ||
			slices.ContainsFunc(r.primitives, func(p *primitive) bool { return !p.copyable() }) {
			all = append(all, r)
			continue
		}
		copied += count * len(r.primitives)
		for i := range count {
			r.instances = append(r.instances, im.instance(r, i))
		}
		all = append(all, r.instances...)
	}
	im.c.resources = all
}

func (im *importer) instance(clone *resource, index int) *resource {
	suffix := ":" + strconv.Itoa(index)
	r := *clone
	r.id, r.clone, r.index, r.instances, r.primitives = clone.id+suffix, clone, index, nil, nil
	for _, original := range clone.primitives {
		p := *original
		p.id, p.parent = p.id+suffix, &r
		p.params, p.meta, p.utilization = slices.Clone(p.params), slices.Clone(p.meta), slices.Clone(p.utilization)
		if p.hasAddressRange() {
			address, _ := netip.ParseAddr(p.params.value("ip"))
			for range index {
				address = address.Next()
			}
			p.params.find("ip").value = address.String()
			p.params.take("unique_clone_address")
		} else {
			im.holdUnnumbered(&p)
		}
		r.primitives = append(r.primitives, &p)
		im.c.ends[p.id] = end{id: p.id, resource: &r, member: &p}
	}
	return &r
}

// holdUnnumbered keeps an instance of a unique clone Offline until the user has checked its agent.
func (im *importer) holdUnnumbered(p *primitive) {
	im.hold(p, p.parent.at, "its clone is globally unique, and Quorate does not keep Pacemaker's instance numbers; "+
		"if the agent reads CRM_meta_clone, give it what it derives from that number as parameters")
	im.record(p.at, true)
}

// instances replaces the ends that name a split clone, or a member of one, by one end for each instance.
func instances(ends []end) []end {
	var all []end
	for _, e := range ends {
		if e.resource.instances == nil {
			all = append(all, e)
		}
		member := slices.Index(e.resource.primitives, e.member)
		for _, r := range e.resource.instances {
			one := end{id: e.id + ":" + strconv.Itoa(r.index), resource: r, oneOf: len(e.resource.instances)}
			if member >= 0 {
				one.member = r.primitives[member]
			}
			all = append(all, one)
		}
	}
	return all
}

// pairable reports whether both ends are instances, and the other clone has one with the same number for each instance of e.
func (e end) pairable(other end) bool { return e.oneOf > 0 && e.oneOf <= other.oneOf }

// instancesInSets gives up a colocation or order whose sets name a split clone: its instances are not a sequence of resources.
func (im *importer) instancesInSets(e *element, sets []*element) bool {
	var all []end
	for _, set := range sets {
		all = append(all, im.members(e, set, "")...)
	}
	found := slices.ContainsFunc(all, func(one end) bool { return one.oneOf > 0 })
	if found {
		im.lose(e, all, "write it as constraints between two resources", "a resource set has a globally unique clone")
	}
	return found
}

// limitInstances expresses clone-node-max as that many anti-affinity classes. A node runs at most one group of each.
func (im *importer) limitInstances() {
	for _, r := range im.c.resources {
		if r.clone == nil || r.index >= r.perNode() || r.unit.main == nil {
			continue
		}
		var class []end
		for _, other := range r.clone.instances {
			if other.index%r.perNode() == r.index {
				class = append(class, end{id: other.id, resource: other})
			}
		}
		im.separate(separation{r.at, class, -infinity})
	}
}

// instanceOptions accounts for the options that splitting a clone has used.
func (im *importer) instanceOptions(r *resource) {
	im.report.add(Changed, r.at, "", "the globally unique clone %s became %d groups, of which a node runs at most %d", r.clone.id, len(r.clone.instances), r.perNode())
	r.options.takeBool("globally-unique", true)
	for _, name := range []string{"clone-max", "clone-node-max"} {
		if _, ok := r.number(name); ok {
			r.options.take(name)
		}
	}
}
