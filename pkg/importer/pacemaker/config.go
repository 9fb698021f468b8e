package pacemaker

import (
	"iter"
	"slices"
	"strings"
)

// maxNodes bounds the table of scores, which has a cell for each node and resource.
const maxNodes = 256

// config is the configuration section of a CIB.
type config struct {
	root       *element
	byID       map[string]*element
	properties nvs
	// nodes are the cluster nodes and the remote nodes, by name. guests are the nodes inside virtual machines.
	nodes, guests []*node
	// nodeByName has both, by their names in lower case.
	nodeByName map[string]*node
	resources  []*resource
	// ends are what a constraint can name directly; users are the primitives of each template.
	ends        map[string]end
	users       map[string][]end
	constraints []*element
	topology    []*element
	rscDefaults nvs
	opDefaults  nvs
	// startRules are the conditional sets of rsc_defaults that decide whether a resource starts.
	startRules []*element
	report     *reporter
}

// nodeKind is the value of the attribute #kind in rules.
type nodeKind string

const (
	clusterNode nodeKind = "cluster"
	remoteNode  nodeKind = "remote"
	guestNode   nodeKind = "container"
)

// node is a host of the cluster.
type node struct {
	id, name    string
	kind        nodeKind
	index       int // in config.nodes
	at          *element
	attrs       nvs
	utilization nvs
	// connection is the resource that connects to a remote node.
	connection *resource
}

// parse reads a CIB, or a document with a configuration section.
func parse(data []byte, report *reporter) (*config, error) {
	root, err := parseElements(data)
	if err != nil {
		return nil, err
	}
	configuration := root
	if root.name == "cib" {
		configuration = root.child("configuration")
	}
	if configuration == nil || configuration.name != "configuration" {
		return nil, wrong(root.line, "<%s> has no <configuration>: this is not a CIB; export one with `cibadmin --query`", root.name)
	}
	configuration.known = true
	c := &config{
		root: configuration, report: report,
		byID: map[string]*element{}, nodeByName: map[string]*node{}, ends: map[string]end{}, users: map[string][]end{},
	}
	if err := c.index(configuration); err != nil {
		return nil, err
	}
	c.properties, _ = c.section("crm_config", "cluster_property_set")
	c.rscDefaults, c.startRules = c.section("rsc_defaults", "meta_attributes")
	c.opDefaults, _ = c.section("op_defaults", "meta_attributes")
	if err := c.readResources(); err != nil {
		return nil, err
	}
	if err := c.readNodes(); err != nil {
		return nil, err
	}
	for _, section := range configuration.all("constraints") {
		c.constraints = append(c.constraints, section.children...)
	}
	for _, t := range configuration.all("fencing-topology") {
		c.topology = append(c.topology, t.all("fencing-level")...)
	}
	configuration.all("tags")
	c.sectionsWithout()
	return c, nil
}

func (c *config) section(name, kind string) (all nvs, startRules []*element) {
	for _, e := range c.root.all(name) {
		pairs, conditional := c.sets(e, kind)
		all, startRules = append(all, pairs...), append(startRules, decidingStart(conditional)...)
	}
	return nvs(nil).under(all), startRules
}

// index finds every element by its id; an id that is there twice would make references mean two things.
func (c *config) index(e *element) error {
	if id := e.get("id"); id != "" && e.name != "node" && !slices.Contains(references, e.name) {
		if other := c.byID[id]; other != nil {
			return wrong(e.line, "the id %q of <%s> is already used by <%s> in line %d", id, e.name, other.name, other.line)
		}
		c.byID[id] = e
	}
	for _, child := range e.children {
		if err := c.index(child); err != nil {
			return err
		}
	}
	return nil
}

// readNodes reads the nodes section, and the resources that define remote and guest nodes.
func (c *config) readNodes() error {
	for _, r := range c.resources {
		for _, p := range r.primitives {
			if name := p.meta.value("remote-node"); name != "" && c.node(name) == nil {
				c.addNode(&node{id: name, name: name, kind: guestNode, at: p.at})
			} else if r.kind == kindPrimitive && p.spec() == "ocf:pacemaker:remote" && len(p.id) <= maxHostName && c.node(p.id) == nil {
				c.addNode(&node{id: p.id, name: p.id, kind: remoteNode, at: p.at, connection: r})
			}
		}
	}
	for _, e := range c.root.child("nodes").all("node") {
		if err := c.readNode(e); err != nil {
			return err
		}
	}
	if count := len(c.nodes) + len(c.guests); count > maxNodes {
		return wrong(c.root.line, "the CIB has %d nodes, more than the limit of %d", count, maxNodes)
	}
	slices.SortFunc(c.nodes, func(a, b *node) int { return strings.Compare(a.name, b.name) })
	for i, n := range c.nodes {
		n.index = i
	}
	return nil
}

const maxHostName = 253

func (c *config) readNode(e *element) error {
	name, err := e.require("uname")
	if err != nil {
		return err
	}
	if len(name) > maxHostName {
		return wrong(e.line, "the name of a node has %d bytes: the limit for a host name is %d", len(name), maxHostName)
	}
	n, member := c.node(name), e.get("type") == "" || e.takeOneOf("type", "member", "normal") != ""
	switch {
	case n != nil && (n.at.name == "node" || member):
		return wrong(e.line, "there are two nodes named %q", name)
	case member:
		n = &node{id: e.get("id"), name: name, kind: clusterNode}
		c.addNode(n)
	case n == nil || n.kind == guestNode:
		c.report.add(NotImported, e, "run an agent on the host and add it as a Node, or omit it",
			"%s is neither a cluster node nor a remote node with a connection resource: %s", name, quote(e))
		if n == nil {
			return nil
		}
	default:
		e.takeOneOf("type", "remote")
	}
	n.at, n.attrs, n.utilization = e, c.pairs(e, "instance_attributes"), c.pairs(e, "utilization")
	return nil
}

func (c *config) addNode(n *node) {
	c.nodeByName[strings.ToLower(n.name)] = n
	if n.kind == guestNode {
		c.guests = append(c.guests, n)
	} else {
		c.nodes = append(c.nodes, n)
	}
}

// node finds a node by its name. Pacemaker ignores the case of node names.
func (c *config) node(name string) *node { return c.nodeByName[strings.ToLower(name)] }

// sectionsWithout reports whole sections that have no equivalent.
func (c *config) sectionsWithout() {
	for _, acls := range c.root.all("acls") {
		for _, e := range acls.children {
			c.report.add(NotImported, e, "use RBAC of the Kubernetes API: config/rbac/users.yaml has roles to start from",
				"CIB access control lists do not apply to Quorate: %s", quote(e))
		}
	}
}

func (c *config) primitives() iter.Seq[*primitive] {
	return func(yield func(*primitive) bool) {
		for _, r := range c.resources {
			for _, p := range r.primitives {
				if !yield(p) {
					return
				}
			}
		}
	}
}

// constraintsOf returns the constraints of a kind, and marks them as known.
func (c *config) constraintsOf(kind string) []*element {
	return (&element{children: c.constraints}).all(kind)
}
