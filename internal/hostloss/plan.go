package hostloss

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/pkg/snapshot"
)

// plan is what the operator agrees to. The command takes no step that the plan does not list.
type plan struct {
	gone []string
	// forces says that quorum may be forced, and rebuilds that the API may be rebuilt.
	forces, rebuilds bool
	// atRisk has the identities of the resources that may lose data.
	atRisk map[string]bool
	// losses describe all of that to the operator.
	losses []string
}

// parseNames sorts the names, and removes repetitions and the prefix with which status prints a node.
func parseNames(args []string) ([]string, error) {
	var names []string
	for _, arg := range args {
		name := strings.TrimPrefix(strings.TrimSpace(arg), "qnode/")
		if name == "" {
			return nil, errors.New("flag --gone: a name is empty; separate the nodes with commas, as in --gone node-a,node-c")
		}
		names = append(names, name)
	}
	if len(names) == 0 {
		return nil, errors.New("flag --gone: name the nodes that are gone, as in --gone node-a,node-c")
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}

// check refuses names that cannot be gone. Passing it proves nothing: only the operator can know that a silent host is off.
func check(s *State, gone []string) error {
	for _, name := range gone {
		switch {
		case s.Objects.Node(name) == nil:
			return fmt.Errorf("cluster %s has no node %q; its nodes are %s", s.Objects.Name, name, nodeNames(s.Objects))
		case name == s.Node:
			return fmt.Errorf("%s cannot both continue and be gone: name the hosts that are lost, and run the command on a survivor", name)
		case s.Answers[name] != "":
			return fmt.Errorf("%s is not gone: %s. Get it back into the cluster, which loses nothing, or power it off", name, s.Answers[name])
		}
	}
	return nil
}

// checkAllNamed refuses to force quorum past a silent host about which the operator has said nothing.
func checkAllNamed(s *State, gone []string) error {
	others := slices.DeleteFunc(slices.Clone(s.Silent), func(name string) bool { return slices.Contains(gone, name) })
	if s.Quorum || len(others) == 0 {
		return nil
	}
	all := slices.Sorted(slices.Values(slices.Concat(gone, others)))
	return fmt.Errorf("%s does not hear %s either, which may still run groups. Start it, or power it off and use --gone %s",
		s.Node, strings.Join(others, ", "), problem.NodeList(all))
}

func nodeNames(o *snapshot.Objects) string {
	names := make([]string, 0, len(o.Nodes))
	for _, n := range o.Nodes {
		names = append(names, n.Name)
	}
	return strings.Join(names, ", ")
}

// newPlan lists all that may be lost. Without current statuses that is every resource whose data the gone hosts may have changed.
func newPlan(s *State, gone []string) (*plan, error) {
	if err := check(s, gone); err != nil {
		return nil, err
	}
	if err := checkAllNamed(s, gone); err != nil {
		return nil, err
	}

	p := &plan{gone: gone, forces: !s.Quorum, rebuilds: s.Rebuilding, atRisk: map[string]bool{}}
	for _, g := range groupsOf(s.Objects) {
		switch {
		case snapshot.IsControlPlane(g.ResourceGroup):
			p.rebuilds = p.rebuilds || s.APIDown && p.mayHaveAPI(g)
		case s.known() && g.serves():
		default:
			p.addLosses(s, g)
		}
	}

	if p.rebuilds {
		p.losses = append(p.losses, "the API: unless a surviving host has its current data, it is rebuilt from the copy on "+s.Node+
			". That loses Events, tokens, objects of other CRDs, and changes that "+s.Node+" has not seen")
	}
	return p, nil
}

func (s *State) known() bool { return s.Quorum && s.Doubt == "" }

func (p *plan) isGone(node string) bool { return slices.Contains(p.gone, node) }

func (p *plan) names() string { return strings.Join(p.gone, ", ") }

// mayHaveAPI reports whether a gone host may have the only current copy of the API's data.
func (p *plan) mayHaveAPI(g *group) bool {
	return p.isGone(g.objects.ControlPlaneHost()) || slices.ContainsFunc(g.replicated, p.hasGoneInstance)
}

func (p *plan) hasGoneInstance(r replicated) bool {
	return slices.ContainsFunc(r.set, func(i v1alpha1.ResourceInstance) bool { return p.isGone(i.Node) })
}

func (p *plan) addLosses(s *State, g *group) {
	add := func(r *v1alpha1.Resource, loss string) {
		p.atRisk[r.Identity()] = true
		p.losses = append(p.losses, r.Namespace+"/"+r.Name+": "+loss)
	}

	var choice choice
	if s.known() {
		choice = p.choose(g)
	}
	for _, r := range g.replicated {
		if !p.hasGoneInstance(r) {
			continue
		}
		if i := r.set.On(choice.node); i != nil && !i.Fit {
			add(r.Resource, "promoting the replica on "+i.Node+" "+r.set.Loss(i))
		} else {
			add(r.Resource, "the writes that only "+p.names()+" stored; the most recent surviving replica is promoted")
		}
	}

	for _, r := range g.resources {
		var paths []string
		for _, c := range r.Spec.Checkpoints {
			paths = append(paths, c.Path)
		}
		switch files := strings.Join(paths, ", "); {
		case files == "":
		case s.Checkpoints[r.Identity()] == NoCheckpoint:
			add(r, "all saved changes to "+files+"; no survivor has a checkpoint, so it starts with the files that its new host has")
		default:
			add(r, "the changes to "+files+" that only "+p.names()+" stored")
		}
	}
}

// covers reports whether the operator, in agreeing to p, has agreed to everything in a later plan.
func (p *plan) covers(later *plan) bool {
	for uid := range later.atRisk {
		if !p.atRisk[uid] {
			return false
		}
	}
	return (p.forces || !later.forces) && (p.rebuilds || !later.rebuilds)
}

func (p *plan) write(out io.Writer, s *State) error {
	var b strings.Builder
	if s.Situation != "" {
		b.WriteString(s.Situation + ".\n\n")
	}

	fmt.Fprintf(&b, "If you declare %s gone:\n", p.names())
	if p.forces {
		fmt.Fprintf(&b, "  Quorum is forced on %s, which continues with the hosts that it hears.\n", s.Node)
	}
	fmt.Fprintf(&b, "  Groups start on the surviving hosts, without waiting for %s to be fenced.\n", p.names())

	if len(p.losses) == 0 {
		b.WriteString("\nNo replica or checkpoint loses data.\n")
	} else {
		b.WriteString("\nThis may be lost:\n  " + strings.Join(p.losses, "\n  ") + "\n")
	}

	fmt.Fprintf(&b, "\nQuorate cannot tell a dead host from one that is cut off, so it takes your word. If %s still runs,\n"+
		"a group can run twice: two hosts answer on one virtual IP, write to one disk, or accept writes that cannot be merged.\n"+
		"A host that you repair later must reach the others when it boots. It then rejoins, and its data is kept.\n\n", strings.Join(p.gone, " or "))
	_, err := io.WriteString(out, b.String())
	return err
}
