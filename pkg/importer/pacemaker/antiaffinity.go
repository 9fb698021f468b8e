package pacemaker

import (
	"slices"
	"strconv"

	"github.com/quorate/quorate/api/v1alpha1"
)

// Bounds of the API.
const (
	maxClasses         = 16
	maxRequiredClasses = 256
)

// separation says that no two of the resources may, or should, share a node.
type separation struct {
	at    *element
	ends  []end
	score int
}

// classes are the anti-affinity classes so far.
type classes struct {
	taken    map[string]bool
	count    map[string]int
	required []string
	// preferred is set once there is a class that is not required.
	preferred bool
}

// name returns an unused class name for a constraint.
func (c *classes) name(id string) string {
	base := className(id)
	name := base
	for c.taken[name] {
		c.count[base]++
		name = className(base + "." + strconv.Itoa(c.count[base]+1))
	}
	c.taken[name] = true
	return name
}

// separate gives the groups of a negative colocation a common anti-affinity class.
func (im *importer) separate(s separation) {
	mandatory := s.score == -infinity
	var units []*unit
	seen := map[*unit]string{}
	for _, e := range s.ends {
		switch u := e.unit(); {
		case !im.standing(s.at, mandatory, e):
		case !e.onOneNode() && !e.everywhere():
			im.unsupported(s.at, s.score, s.ends[0], "give them different possibleOwners",
				"anti-affinity can keep a group away only from the promoted instance of %s", e.id)
		case seen[u] != "":
			im.unsupported(s.at, s.score, s.ends[0], "remove one of the constraints", "%s and %s must run apart, but are in one ResourceGroup", seen[u], e.id)
		case len(u.classes) == maxClasses:
			im.unsupported(s.at, s.score, e, "use one class for several constraints", "group %s would have more than %d anti-affinity classes", u.name, maxClasses)
		default:
			seen[u], units = e.id, append(units, u)
		}
	}
	if len(units) < 2 {
		return
	}
	name := im.classes.name(s.at.id())
	for _, u := range units {
		u.classes = append(u.classes, name)
	}
	if mandatory {
		im.classes.required = append(im.classes.required, name)
		return
	}
	im.classes.preferred = true
	im.report.add(Note, s.at, "", "the score %d became a preference: groups of class %s share a node only if no other is eligible", s.score, name)
}

// requireClasses tells the Cluster which classes are mandatory.
func (im *importer) requireClasses(spec *v1alpha1.ClusterSpec) {
	required := im.classes.required
	if len(required) > maxRequiredClasses {
		spec.AntiAffinity = v1alpha1.AntiAffinityRequired
		if im.classes.preferred {
			im.report.add(Changed, nil, "", "the CIB has more than %d mandatory anti-colocations: the optional ones became mandatory too", maxRequiredClasses)
		}
		return
	}
	spec.RequiredAntiAffinityClasses = slices.Sorted(slices.Values(required))
}
