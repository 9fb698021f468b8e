package audit

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/reservation"
	"github.com/quorate/quorate/pkg/snapshot"
)

// writersUnfenced is S13: while a disk with shared writers is online, only its own writers on members of the view may write to it.
func writersUnfenced(s *scene) []suspicion {
	var all []suspicion
	for _, g := range s.groups {
		for _, r := range g.resources {
			online := func(m v1alpha1.ResourceMember) bool { return g.onlineOn(r, m.Node) }
			if !snapshot.SharedWriters(r) || s.view == nil || !slices.ContainsFunc(r.Status.Members, online) {
				continue
			}
			d := s.disk(snapshot.Disk(r))
			if d == nil {
				continue
			}
			for _, who := range s.unwantedWriters(r, d.Status) {
				all = append(all, s.suspect("S13", resourceObject(r), who, who+" may write to its disk",
					"Check the resource's status.members, and find out which host or program changed the reservation",
					d.evidence("registered: %s", reservation.FormatKeys(d.Status.Keys))).within(s.stopGrace()))
			}
		}
	}
	return all
}

func (s *scene) unwantedWriters(r *v1alpha1.Resource, st reservation.Status) (who []string) {
	if st.Type != reservation.WriteExclusiveRegistrantsOnly {
		return []string{"every host"}
	}
	id, _ := reservation.WriterClusterID(s.clusterID, r.Namespace, r.Name)
	number, err := reservation.ClusterNumber(id)
	if err != nil {
		return nil // the cluster has not formed yet
	}
	for _, k := range st.Keys {
		if k.Cluster() != number {
			who = append(who, "the foreign key "+k.String())
		} else if !s.view.Has(k.Node()) {
			who = append(who, fmt.Sprintf("the lost node %d", k.Node()))
		}
	}
	return who
}
