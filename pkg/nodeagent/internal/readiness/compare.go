package readiness

import (
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/kballard/go-shellquote"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/pkg/nodeagent/internal/usage"
	"github.com/quorate/quorate/pkg/snapshot"
)

const (
	// confirmDifference gives the owner a round to publish a change that was made on all hosts.
	confirmDifference = 2
	maxNamed          = 8
)

// prints are digests by item. An item is a path, or a kind and a name, such as "user postgres".
type prints map[string]string

func parsePrints(report *v1alpha1.AgentFingerprints) prints {
	p := prints{}
	for _, line := range report.Items {
		digest, item, _ := strings.Cut(line, " ")
		p[item] = digest
	}
	return p
}

func (p prints) below(dir string) []string {
	return slices.DeleteFunc(slices.Collect(maps.Keys(p)), func(item string) bool {
		return !strings.HasPrefix(item, dir+"/")
	})
}

// differing returns the items that both hosts know and that differ. For a directory, it names the files if it can.
func differing(items []string, own, owner prints) []string {
	var found []string
	for _, item := range items {
		if own[item] == "" || owner[item] == "" || own[item] == owner[item] {
			continue
		}
		here, there := own.below(item), owner.below(item)
		files := slices.DeleteFunc(slices.Concat(here, there), func(file string) bool { return own[file] == owner[file] })
		if len(here) == 0 || len(there) == 0 || len(files) == 0 {
			files = []string{item}
		}
		found = append(found, files...)
	}
	slices.Sort(found)
	return slices.Compact(found)
}

// compare publishes this host's fingerprints, and returns how they differ from those of the owners.
func (c *Checker) compare(ctx context.Context, r *round) []v1alpha1.AgentProblem {
	s := newSurvey(r.members.Settings.Keys[0], r.Resources, c.contents)
	s.listings = append(s.listings, c.neighbours.served)
	for _, port := range c.ports.loopbackOnly(r) {
		s.add(portItem(port))
	}
	var workloads []*workload
	for _, g := range r.Groups {
		if resources := r.byGroup[snapshot.Key(g)]; snapshot.HasInstance(g, resources, r.self) {
			for _, resource := range resources {
				w := surveyWorkload(ctx, resource, c.cfg.Units, s)
				if w.items != nil && onlineOn(resource, r.self.Name) {
					s.require(checksOf(resource).Files)
				}
				workloads = append(workloads, w)
			}
		}
	}

	uses := c.observe(r, workloads, s)
	report := s.report()
	report.Uses = uses
	if !reflect.DeepEqual(c.report.Swap(report), report) {
		c.cfg.OnChange()
	}

	c.judge(r, workloads, s)
	c.contents = s.contents
	return append(s.problems, c.differences.confirmed(confirmDifference)...)
}

// ownerView is an owner's report, prepared for its standby.
type ownerView struct {
	prints prints
	uses   map[string][]string
}

func newOwnerView(report *v1alpha1.AgentFingerprints) *ownerView {
	v := &ownerView{prints: parsePrints(report), uses: map[string][]string{}}
	for _, use := range report.Uses {
		v.uses[use.Resource] = use.Items
	}
	return v
}

// othersUse reports whether another workload on the owner uses a file, or anything in a directory.
func (v *ownerView) othersUse(object, path string) bool {
	for other, items := range v.uses {
		for _, item := range items {
			if software, isSoftware := parseSoftware(item); isSoftware {
				item = software.Path
			}
			if other != object && anyAbove(item, func(dir string) bool { return dir == path }) {
				return true
			}
		}
	}
	return false
}

func (c *Checker) judge(r *round, workloads []*workload, s *survey) {
	next := suspicions{}
	owners := map[string]*ownerView{}
	for _, w := range workloads {
		g := r.groupOf(w)
		owner, object := g.Status.Owner, typespec.ProblemObject(w.Resource)
		if owner == r.self.Name || len(w.items) == 0 && !w.description.Type.Observed {
			continue
		}
		theirs := r.ownerReports(g)
		if theirs == nil || theirs.Key != s.keyID() {
			next[object] = c.differences[object] // without evidence, the last result stands
			continue
		}
		if owners[owner] == nil {
			owners[owner] = newOwnerView(theirs)
		}

		gaps := s.gaps(w, owners[owner].uses[object], owners[owner].prints)
		gaps.isShared = func(path string) bool { return owners[owner].othersUse(object, path) }
		if message := gaps.message(r.self.Name, owner, r.moverOf(w)); message != "" {
			found := v1alpha1.AgentProblem{Reason: problem.HostDiffers, Object: object, Message: message}
			next[object] = suspicion{found, c.differences[object].rounds + 1}
		}
	}
	c.differences = next
}

// gaps are what a standby lacks, or has in another form than the owner.
type gaps struct {
	missing, different []string
	software           []usage.Software
	// isShared reports whether other workloads use a path too. It may be nil.
	isShared func(path string) bool
}

// gaps compares this host with what a workload declares, and with what its owner has seen it use.
func (s *survey) gaps(w *workload, used []string, owner prints) gaps {
	var found gaps
	items := slices.Clone(w.items)
	for _, item := range used {
		software, isSoftware := parseSoftware(item)
		switch {
		case isSoftware && !s.skipsFor(w, software.Path) && software.Missing():
			found.software = append(found.software, software)
		case !isSoftware && w.description.Type.RunsAsRoot && !s.skipsFor(w, item):
			s.add(item)
			items = append(items, item)
		}
	}

	own := prints{}
	for _, item := range items {
		own[item] = s.items[item]
		maps.Copy(own, s.trees[item])
	}
	absent := s.digest("")
	for _, name := range differing(items, own, owner) {
		shown := strings.TrimSuffix(name, "/") // a unit's own file has the unit's name
		if own[name] == "" || own[name] == absent {
			found.missing = append(found.missing, shown)
		} else {
			found.different = append(found.different, shown)
		}
	}
	return found
}

// message describes the gaps, and how to close them. It is empty if there are none.
func (g gaps) message(node, owner string, m mover) string {
	missing := slices.Clone(g.missing)
	var packages []string
	for _, software := range g.software {
		missing = append(missing, software.Path)
		if software.Package != "" {
			packages = append(packages, software.Package)
		}
	}

	var parts []string
	if len(missing) > 0 {
		parts = append(parts, fmt.Sprintf("%s lacks what the owner %s uses: %s", node, owner, someOf(missing)))
	}
	if len(g.different) > 0 {
		parts = append(parts, fmt.Sprintf("%s differs from the owner %s in %s", node, owner, someOf(g.different)))
	}
	if len(packages) > 0 {
		parts = append(parts, fmt.Sprintf("on %s, run `apt install %s`", node, shellquote.Join(packages...)))
	}

	// A path can follow only one group.
	var own, common []string
	for _, item := range slices.Concat(g.missing, g.different) {
		switch path := movable(item); {
		case path != "" && g.isShared != nil && g.isShared(path):
			common = append(common, item)
		case path != "" && !slices.Contains(own, path):
			own = append(own, path)
		}
	}
	if len(common) > 0 {
		parts = append(parts, fmt.Sprintf("copy %s to %s", someOf(common), node))
	}
	if command := m.commandFor(own); command != "" {
		parts = append(parts, fmt.Sprintf("to let the files follow the group, run `%s` on %s", command, owner))
	}
	return strings.Join(parts, "; ")
}

// someOf lists the first names, so that the advice after them fits into the message.
func someOf(names []string) string {
	shown := 1
	for shown < min(len(names), maxNamed) && len(strings.Join(names[:shown+1], ", ")) <= maxItemLength {
		shown++
	}
	if shown < len(names) {
		return fmt.Sprintf("%s, and %d more", strings.Join(names[:shown], ", "), len(names)-shown)
	}
	return strings.Join(names, ", ")
}
