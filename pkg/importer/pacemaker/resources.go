package pacemaker

import (
	"cmp"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
)

// kind tells top-level resources apart.
type kind string

const (
	kindPrimitive kind = "primitive"
	kindGroup     kind = "group"
	kindClone     kind = "clone"
	kindBundle    kind = "bundle"
)

const classStonith = "stonith"

// resource is a top-level resource with its primitives.
type resource struct {
	id   string
	kind kind
	at   *element
	// options are the meta-attributes of a clone, and members are those of a group, which may be inside the clone.
	options, members nvs
	primitives       []*primitive
	// ordered says that each primitive starts after the one before it, and collocated that it runs with it.
	ordered, collocated bool
	shape               shape
	placement           placement
	unit                *unit
	// instances replace a globally unique clone. Each of them has that clone, and its index in it.
	instances []*resource
	clone     *resource
	index     int
}

// fate is what becomes of a primitive.
type fate int

const (
	undecided  fate = iota
	kept            // a Resource
	folded          // part of another primitive's Resource
	fencer          // a fencing device of Nodes
	connection      // a Node
	prober          // gateways of a network
	dropped
)

// primitive is one resource agent with its parameters.
type primitive struct {
	id, class, provider, agent string
	at                         *element
	parent                     *resource
	params, meta, utilization  nvs
	// inherited is the number of params, at their end, that come from a group or clone.
	inherited int
	// conditional are the sets of parameters that have rules, and startRules the conditional sets that decide whether it starts.
	conditional, startRules []*element
	operations              []*element

	fate fate
	made *v1alpha1.Resource
	// disks are the further Resources that a virtual machine needs.
	disks []*v1alpha1.Resource
	into  *primitive // what a folded primitive is part of
	// stopped is the CIB's wish, and held is the import's decision to keep the primitive Offline.
	stopped, held bool
	// needs are the primitives of the same unit that start first.
	needs []need
}

// spec is the agent as people write it.
func (p *primitive) spec() string {
	if p.provider != "" {
		return p.class + ":" + p.provider + ":" + p.agent
	}
	return p.class + ":" + p.agent
}

// is reports whether the primitive uses one of these agents of the provider heartbeat.
func (p *primitive) is(agents ...string) bool {
	return p.class == "ocf" && p.provider == "heartbeat" && slices.Contains(agents, p.agent)
}

func (p *primitive) imported() bool { return p.fate == kept || p.fate == folded }

func (c *config) readResources() error {
	for _, section := range c.root.all("resources") {
		for _, e := range section.children {
			if e.name == "template" {
				continue
			}
			r, err := c.readResource(e)
			if err != nil {
				return err
			}
			c.resources = append(c.resources, r)
			c.ends[r.id] = end{id: r.id, resource: r}
		}
	}
	return nil
}

func (c *config) readResource(e *element) (*resource, error) {
	id, err := e.require("id")
	if err != nil {
		return nil, err
	}
	e.known = true
	r := &resource{id: id, at: e}
	switch e.name {
	case "primitive":
		r.kind, err = kindPrimitive, c.readPrimitives(r, []*element{e})
	case "group":
		r.kind, err = kindGroup, c.readGroup(r, e)
	case "clone", "master":
		r.kind, err = kindClone, c.readClone(r, e)
	case "bundle":
		if r.kind = kindBundle; e.child("primitive") != nil {
			return r, c.readPrimitives(r, e.all("primitive"))
		}
		r.primitives = []*primitive{{id: id, at: e, parent: r}} // stands for the container
	default:
		return nil, wrong(e.line, "<%s> is not a resource: expected primitive, group, clone, master, bundle or template", e.name)
	}
	return r, err
}

func (c *config) readGroup(r *resource, group *element, outer ...*element) error {
	r.members = c.pairs(group, "meta_attributes")
	r.ordered, r.collocated = r.members.takeBool("ordered", true), r.members.takeBool("collocated", true)
	if id := group.get("id"); id != "" {
		c.ends[id] = end{id: id, resource: r}
	}
	return c.readPrimitives(r, group.all("primitive"), append([]*element{group}, outer...)...)
}

func (c *config) readClone(r *resource, e *element) error {
	r.options = c.pairs(e, "meta_attributes").under(c.rscDefaults)
	if group := e.child("group"); group != nil {
		return c.readGroup(r, group, e)
	}
	member := e.child("primitive")
	if member == nil {
		return wrong(e.line, "<%s id=%q> has neither a primitive nor a group in it", e.name, r.id)
	}
	return c.readPrimitives(r, []*element{member}, e)
}

// readPrimitives reads the members. They inherit what they do not set from their parents, innermost first, and then from rsc_defaults.
func (c *config) readPrimitives(r *resource, members []*element, parents ...*element) error {
	if len(members) == 0 {
		return wrong(r.at.line, "<%s id=%q> has no primitive in it", r.at.name, r.id)
	}
	var parent primitive
	for _, e := range parents {
		c.mergeSets(&parent, e)
	}
	for _, e := range members {
		p, err := c.readPrimitive(e)
		if err != nil {
			return err
		}
		own := len(p.params)
		p.startRules = slices.Concat(p.startRules, parent.startRules, c.startRules)
		p.parent, p.params, p.meta = r, p.params.under(parent.params), p.meta.under(parent.meta).under(c.rscDefaults)
		p.inherited, p.conditional = len(p.params)-own, append(p.conditional, parent.conditional...)
		r.primitives = append(r.primitives, p)
		c.ends[p.id] = end{id: p.id, resource: r, member: p}
		if template := e.get("template"); template != "" {
			c.users[template] = append(c.users[template], c.ends[p.id])
		}
	}
	return nil
}

func (c *config) readPrimitive(e *element) (*primitive, error) {
	id, err := e.require("id")
	if err != nil {
		return nil, err
	}
	p, definition := &primitive{id: id, at: e}, e
	c.merge(p, e)
	if name := e.take("template"); name != "" {
		definition = c.byID[name]
		if definition == nil || definition.name != "template" {
			return nil, wrong(e.line, "primitive %q uses the template %q, which does not exist", id, name)
		}
		definition.known = true
		c.merge(p, definition)
	}
	p.class, p.agent = definition.take("class"), definition.take("type")
	if p.class == "ocf" {
		p.provider = definition.take("provider")
	}
	if p.class == "" || p.agent == "" {
		return nil, wrong(e.line, "primitive %q has no attribute %q", id, map[bool]string{true: "class", false: "type"}[p.class == ""])
	}
	return p, nil
}

func (c *config) mergeSets(p *primitive, e *element) {
	params, conditional := c.sets(e, "instance_attributes")
	p.params, p.conditional = p.params.under(params), append(p.conditional, conditional...)
	meta, conditional := c.sets(e, "meta_attributes")
	p.meta, p.startRules = p.meta.under(meta), append(p.startRules, decidingStart(conditional)...)
}

// merge adds the settings of a primitive or template that p does not have yet.
func (c *config) merge(p *primitive, e *element) {
	c.mergeSets(p, e)
	p.utilization = p.utilization.under(c.pairs(e, "utilization"))
	own := map[string]bool{}
	key := func(op *element) string { return op.get("name") + " " + cmp.Or(roleOf(op.get("role")), roleStarted) }
	for _, op := range p.operations {
		own[key(op)] = true
	}
	for _, ref := range e.all("operations") {
		list := c.resolve(ref)
		if list == nil {
			continue
		}
		ref.take("id-ref")
		for _, op := range list.children {
			if op.name == "op" && !own[key(op)] {
				p.operations = append(p.operations, op)
			}
		}
	}
}
