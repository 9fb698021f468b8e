package readiness

import (
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/internal/typespec"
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
	items := map[*v1alpha1.Resource][]string{}
	for _, g := range r.Groups {
		if resources := r.byGroup[snapshot.Key(g)]; snapshot.HasInstance(g, resources, r.self) {
			for _, resource := range resources {
				items[resource] = itemsOf(ctx, resource, c.cfg.Units, s)
				if items[resource] != nil && onlineOn(resource, r.self.Name) {
					s.require(checksOf(resource).Files)
				}
			}
		}
	}
	report := s.report()
	c.contents = s.contents
	if !reflect.DeepEqual(c.report.Swap(report), report) {
		c.cfg.OnChange()
	}
	c.judge(r, items, report)
	return append(s.problems, c.differences.confirmed(confirmDifference)...)
}

func (c *Checker) judge(r *round, items map[*v1alpha1.Resource][]string, report *v1alpha1.AgentFingerprints) {
	next := suspicions{}
	own := parsePrints(report)
	owners := map[string]prints{}
	for resource, list := range items {
		g := r.Group(snapshot.GroupKeyOf(resource))
		owner, object := g.Status.Owner, typespec.ProblemObject(resource)
		if len(list) == 0 || owner == r.self.Name {
			continue
		}
		theirs := r.ownerReports(g)
		if theirs == nil || theirs.Key != report.Key {
			next[object] = c.differences[object] // without evidence, the last result stands
			continue
		}
		if owners[owner] == nil {
			owners[owner] = parsePrints(theirs)
		}
		names := differing(list, own, owners[owner])
		if len(names) == 0 {
			continue
		}
		if len(names) > maxNamed {
			names = append(names[:maxNamed], fmt.Sprintf("and %d more", len(names)-maxNamed))
		}
		message := fmt.Sprintf("%s differs from the owner %s in %s", r.self.Name, owner, strings.Join(names, ", "))
		found := v1alpha1.AgentProblem{Reason: problem.HostDiffers, Object: object, Message: message}
		next[object] = suspicion{found, c.differences[object].rounds + 1}
	}
	c.differences = next
}
