package keepalived

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"

	"github.com/quorate/quorate/internal/importer/report"
)

// router is a virtual router: the instances of several hosts that elect one master.
type router struct {
	instances []*instance
	group     *group
}

func (r *router) on(h *host) *instance {
	if i := slices.IndexFunc(r.instances, func(in *instance) bool { return in.host == h }); i >= 0 {
		return r.instances[i]
	}
	return nil
}

// group is a set of routers that fail over together.
type group struct {
	scope
	routers []*router
	// owners are the hosts that have all routers, best first.
	owners []*host
}

// routerKey is how VRRP tells routers apart: by ID and address family within one network. The files do not say which
// interfaces share a network, so a common virtual IP decides, or else an equal interface name.
type routerKey struct {
	vrid    int
	ipv6    bool
	address netip.Addr
	device  string
}

func (in *instance) keys() (byAddress []routerKey, byDevice routerKey) {
	for _, a := range in.addresses {
		byAddress = append(byAddress, routerKey{vrid: in.vrid, ipv6: in.ipv6, address: a.prefix.Addr()})
	}
	return byAddress, routerKey{vrid: in.vrid, ipv6: in.ipv6, device: in.device}
}

func (im *importer) match() []*router {
	var routers []*router
	known := map[routerKey]*router{}
	join := func(in *instance, keys ...routerKey) bool {
		for _, key := range keys {
			if r := known[key]; r != nil && r.on(in.host) == nil {
				r.instances = append(r.instances, in)
				return true
			}
		}
		return false
	}
	for _, h := range im.hosts {
		var unmatched []*instance
		for _, in := range h.instances {
			if byAddress, _ := in.keys(); !join(in, byAddress...) {
				unmatched = append(unmatched, in)
			}
		}
		for _, in := range unmatched {
			if byAddress, byDevice := in.keys(); !join(in, byDevice) {
				r := &router{instances: []*instance{in}}
				routers = append(routers, r)
				for _, key := range append(byAddress, byDevice) {
					known[key] = cmp.Or(known[key], r)
				}
			}
		}
	}
	return routers
}

// group merges the routers that any host puts into one sync group.
func (im *importer) group(routers []*router) []*group {
	members := map[*syncGroup][]*router{}
	for _, r := range routers {
		for _, in := range r.instances {
			members[in.sync] = append(members[in.sync], r)
		}
	}
	delete(members, nil)
	var groups []*group
	for _, first := range routers {
		if first.group != nil {
			continue
		}
		g := &group{routers: []*router{first}}
		first.group = g
		for i := 0; i < len(g.routers); i++ {
			for _, in := range g.routers[i].instances {
				for _, r := range members[in.sync] {
					if r.group == nil {
						r.group, g.routers = g, append(g.routers, r)
					}
				}
				delete(members, in.sync)
			}
		}
		im.findOwners(g)
		groups = append(groups, g)
	}
	return groups
}

func (im *importer) findOwners(g *group) {
	for _, h := range im.hosts {
		if !slices.ContainsFunc(g.routers, func(r *router) bool { return r.on(h) == nil }) {
			g.owners = append(g.owners, h)
		}
	}
	for _, r := range g.routers {
		for _, in := range r.instances {
			if g.needs = append(g.needs, &in.scope); in.sync != nil {
				g.needs = append(g.needs, &in.sync.scope)
			}
			if !slices.Contains(g.owners, in.host) {
				im.drop(&g.scope, report.Todo, in.at, "make the sync groups equal and import again", "host %s has only some instances of this sync group", in.host.Name)
			}
		}
	}
}

// blocks returns the sync groups and the instances of a group on one host.
func (g *group) blocks(h *host) []*block {
	var syncGroups, instances []*block
	for _, r := range g.routers {
		in := r.on(h)
		if instances = append(instances, &in.block); in.sync != nil && !slices.Contains(syncGroups, &in.sync.block) {
			syncGroups = append(syncGroups, &in.sync.block)
		}
	}
	return append(syncGroups, instances...)
}

// compareHosts reports what differs from the first owner, whose configuration is imported.
func (im *importer) compareHosts(g *group) {
	first := g.owners[0]
	want := g.blocks(first)
	for _, h := range g.owners[1:] {
		differs := func(b *block, what string) {
			im.drop(&g.scope, report.Todo, b.at, "make the hosts agree and import again; a script can read $QUORATE_NODE",
				"the %s of host %s differ from those of %s, which were imported", what, h.Name, first.Name)
		}
		got := g.blocks(h)
		if len(got) != len(want) {
			differs(got[0], "sync groups")
			continue
		}
		for i, b := range got {
			if !maps.Equal(identities(b.trackers), identities(want[i].trackers)) {
				differs(b, "trackers")
			} else if !maps.Equal(weights(b.trackers), weights(want[i].trackers)) {
				im.add(report.Changed, b.at, "check restart.policy of the group's checks",
					"the weights of host %s differ from those of %s, which decide on every host whether a failure moves the group", h.Name, first.Name)
			}
			if !slices.EqualFunc(b.hooks, want[i].hooks, hook.equal) {
				differs(b, "notify scripts")
			}
		}
		for _, r := range g.routers {
			if !maps.Equal(prefixes(r.on(h)), prefixes(r.on(first))) {
				differs(&r.on(h).block, "virtual IPs")
			}
		}
	}
}

func identities(trackers []tracker) map[string]bool {
	set := map[string]bool{}
	for i := range trackers {
		set[trackers[i].identity()] = true
	}
	return set
}

func weights(trackers []tracker) map[string]int {
	sums := map[string]int{}
	for i := range trackers {
		sums[trackers[i].identity()] += trackers[i].weight
	}
	return sums
}

func prefixes(in *instance) map[netip.Prefix]bool {
	set := map[netip.Prefix]bool{}
	for _, a := range in.addresses {
		set[a.prefix] = true
	}
	return set
}

// reportMissingPeers reports an instance that talks to hosts whose files were not given.
func (im *importer) reportMissingPeers(g *group) {
	const do = "import the files of all hosts together"
	for _, r := range g.routers {
		for _, in := range r.instances {
			peers := map[netip.Addr]bool{}
			for _, peer := range in.peers {
				if !slices.Contains(in.host.own, peer) {
					peers[peer] = true
				}
			}
			if len(peers) >= len(r.instances) {
				im.drop(&g.scope, report.Todo, in.at, do, "the instance has %d unicast peers, but %d other imported hosts have it", len(peers), len(r.instances)-1)
			} else if len(r.instances) == 1 {
				im.add(report.Todo, in.at, do, "no other imported host has this virtual router, so the group cannot fail over")
			} else {
				im.reportUnknownPeers(in)
			}
		}
	}
}

// reportUnknownPeers reports the peer addresses that no Node has, because no heartbeat will go to them.
func (im *importer) reportUnknownPeers(in *instance) {
	for _, peer := range in.peers {
		if !slices.ContainsFunc(im.hosts, func(h *host) bool { return slices.Contains(h.own, peer) }) {
			im.add(report.NotImported, in.at, "check that the right hosts are imported, and give their addresses with --address",
				"the unicast peer %s is not an address of a Node", peer)
		}
	}
}
