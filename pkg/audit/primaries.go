package audit

import (
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/replication"
)

// primariesTwice is S1 for a promotable resource: two members of the view report a promoted instance. The report of a member that
// cannot reach the API server may be out of date, and does not count.
func primariesTwice(s *scene) []suspicion {
	var all []suspicion
	for _, g := range s.groups {
		for _, r := range replication.Promotable(g.resources) {
			var who []string
			var evidence []Evidence
			for _, n := range s.connectedMembers() {
				if i := replication.Reported(n, r); i != nil && i.Role == v1alpha1.RolePrimary {
					who = append(who, n.Name)
					evidence = append(evidence, s.fromAPI("the agent of %s reports the role Primary, with record %s", n.Name, i.RecordVersion))
				}
			}
			if len(who) > 1 {
				all = append(all, s.suspect("S1", resourceObject(r), "primaries "+strings.Join(who, "+"),
					"it is promoted on "+strings.Join(who, " and on ")+" at the same time",
					"Stop the instance on the node that does not own the group, and keep its data: the group is "+g.owner(),
					evidence...).within(s.stopGrace()))
			}
		}
	}
	return all
}
