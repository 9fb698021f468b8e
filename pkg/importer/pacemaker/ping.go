package pacemaker

import (
	"cmp"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/manual"
)

// A ping clone becomes the gateways of a network. Quorate's agents probe them, and move a virtual IP off a host that is cut off.

// maxGateways is the bound of a network's gateways.
const maxGateways = 4

// connectivityRule is a location rule that keeps a resource on the nodes where a ping clone gets answers.
type connectivityRule struct {
	location *location
	rule     *element
	ping     *primitive
}

// isPing reports whether the primitive is a ping agent that is cloned by itself.
func (p *primitive) isPing() bool {
	return (p.spec() == "ocf:pacemaker:ping" || p.spec() == "ocf:pacemaker:pingd" || p.is("pingd")) &&
		p.parent.shape == balanced && len(p.parent.primitives) == 1 && len(p.conditional)+len(p.startRules) == 0
}

func (p *primitive) pingHosts() []string { return strings.Fields(p.params.value("host_list")) }

// pingOf returns the ping clone whose attribute is all that the rule tests, if the rule favours a node that reaches all hosts over
// one that reaches none. Otherwise it returns nil.
func (im *importer) pingOf(rule *element) *primitive {
	if len(rule.children) == 0 {
		return nil
	}
	name := rule.children[0].get("attribute")
	ping := im.pings[name]
	if ping == nil || slices.ContainsFunc(rule.children, func(e *element) bool { return e.get("attribute") != name || e.get("value-source") != "" }) {
		return nil
	}
	holds := func(value int) bool {
		n := &node{attrs: nvs{{name: name, value: strconv.Itoa(value)}}}
		matched, _ := (&config{nodes: []*node{n}}).evaluate(rule, target{})
		return len(matched) > 0
	}
	multiplier, _ := strconv.Atoi(cmp.Or(ping.params.value("multiplier"), "1"))
	connected := holds(multiplier * len(ping.pingHosts()))
	score, ok := parseScore(rule.get("score"))
	if score < 0 && holds(0) && !connected || !ok && rule.get("score-attribute") == name && connected {
		return ping
	}
	return nil
}

// gateways carries over the ping clones and the rules on their attributes. It needs the networks of the virtual IPs.
func (im *importer) gateways() {
	networks := map[*primitive]string{}
	for p := range im.c.primitives() {
		if p.fate == prober {
			networks[p] = im.addGateways(p)
		}
	}
	for _, c := range im.connectivity {
		l, network := c.location, networks[c.ping]
		follows := func(p *primitive) bool {
			return p.made != nil && p.made.Spec.Type == v1alpha1.TypeIPAddress && p.made.Spec.IPAddress.Network == network
		}
		if slices.ContainsFunc(l.targets, func(t target) bool { return !slices.ContainsFunc(t.unit().primitives(), follows) }) {
			score, ok := parseScore(c.rule.get("score"))
			im.skip(l, !ok || slices.ContainsFunc(l.targets, func(t target) bool { return l.restricts(t, score) }),
				"give the group an IPAddress on the network that it needs, and set the network's gateways ("+manual.URL+"concepts/networks.md)",
				"the rule %s depends on %s: Quorate checks connectivity only for a group with a virtual IP on the network of the pinged hosts", c.rule.id(), c.ping.id)
			im.cite(c.rule)
			continue
		}
		im.alter(l.at, "see "+manual.URL+"concepts/networks.md", "%s became the check of the group's virtual IP: the group moves when its host hears "+
			"neither a gateway nor a node on the address's network, and stays if no other host does", quote(c.rule))
	}
}

// addGateways makes the pinged hosts gateways of their network, and returns its name. If it cannot, it drops the primitive.
func (im *importer) addGateways(p *primitive) string {
	hosts := p.pingHosts()
	if p.stopped || len(hosts) == 0 || len(p.parent.unit.allowed(im.c.nodes)) < len(im.c.nodes) {
		im.drop(p, "set the gateways of the Cluster's networks", "%s has no host_list, or does not run on every node", p.id)
		return ""
	}
	for _, n := range im.networks {
		gateways := slices.Clone(n.gateways)
		outside := n.role == v1alpha1.NetworkInternal
		for _, host := range hosts {
			a, err := netip.ParseAddr(host)
			outside = outside || err != nil || !a.IsGlobalUnicast() || !n.contains(a)
			gateways = append(gateways, a.String())
		}
		slices.Sort(gateways)
		if gateways = slices.Compact(gateways); outside || len(gateways) > maxGateways {
			continue
		}
		n.gateways = gateways
		im.alter(p.at, "", "the hosts of %s became gateways of the network %s, which Quorate probes by itself", p.id, prefixes(n.cidrs))
		im.cite(p.at)
		return n.name
	}
	im.drop(p, "set the gateways of the Cluster's networks ("+manual.URL+"concepts/networks.md)",
		"%s: Quorate probes only up to %d addresses on the network of a virtual IP", p.id, maxGateways)
	return ""
}
