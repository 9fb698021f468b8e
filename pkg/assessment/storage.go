package assessment

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/validation"
)

var storageChecks = []check{
	{
		category: v1alpha1.ValidationStorage, name: "Visibility", agents: true, admits: true, look: visibility,
		well: "every possible owner sees the disks of its groups",
	},
	{
		category: v1alpha1.ValidationStorage, name: "SameDisk", agents: true, admits: true, look: sameDisk,
		well: "each device path refers to the same disk on all nodes",
	},
	{
		category: v1alpha1.ValidationStorage, name: "Reservations", agents: true, admits: true, look: reserves,
		well: "every disk blocks writes from hosts other than its owner",
	},
	{
		category: v1alpha1.ValidationStorage, name: "Paths", agents: true, look: paths,
		well: "every PhysicalDisk has more than one path",
	},
	{
		category: v1alpha1.ValidationStorage, name: "Queueing", agents: true, look: queueing,
		well: "no node reports a multipath device that queues I/O for ever",
	},
	{
		category: v1alpha1.ValidationStorage, name: "SameSize", agents: true, look: sameSize,
		well: "each PhysicalDisk has the same size on all nodes that report one",
	},
}

// sight is how one node sees a disk. seen is nil when its agent does not say.
type sight struct {
	node *v1alpha1.Node
	seen *v1alpha1.AgentDisk
	// ref is nodeRef(node). The findings about thousands of disks share it.
	ref string
}

// diskReport is a node's report of its disks, by device.
type diskReport struct {
	ref   string
	disks map[string]*v1alpha1.AgentDisk
}

func (s *scene) diskReports() map[*v1alpha1.Node]diskReport {
	reports := map[*v1alpha1.Node]diskReport{}
	for _, n := range s.reported() {
		disks := make(map[string]*v1alpha1.AgentDisk, len(n.Status.Agent.Disks))
		for i := range slices.Backward(n.Status.Agent.Disks) { // the first entry of a device counts
			disks[n.Status.Agent.Disks[i].Device] = &n.Status.Agent.Disks[i]
		}
		reports[n] = diskReport{ref: nodeRef(n), disks: disks}
	}
	return reports
}

// eachDisk shows every disk, with the reported nodes that may need it.
func (s *scene) eachDisk(look func(r *v1alpha1.Resource, sights []sight) []Finding) []Finding {
	var found []Finding
	var sights []sight
	done, reports := map[string]bool{}, s.diskReports()
	for _, r := range s.Resources {
		disk := snapshot.Disk(r)
		if disk == "" || done[disk] {
			continue
		}
		done[disk] = true
		sights = sights[:0]
		for _, n := range s.owners[snapshot.GroupKeyOf(r)] {
			if report, reported := reports[n]; reported {
				sights = append(sights, sight{node: n, seen: report.disks[disk], ref: report.ref})
			}
		}
		found = append(found, s.blameRefusal(r, look(r, sights))...)
	}
	return found
}

// blameRefusal gives the real cause of missing facts about a disk whose resource is not accepted.
func (s *scene) blameRefusal(r *v1alpha1.Resource, found []Finding) []Finding {
	for i := range found {
		if found[i].Result != v1alpha1.ValidationUnknown {
			continue
		}
		if _, refused := validation.FirstError(s.checked().OfResource(r.Namespace, r.Name)); refused {
			found[i] = unknown([]string{resourceRef(r)}, "%s is not checked while its resource is not accepted: see the Objects check", snapshot.Disk(r))
		}
	}
	return found
}

func visibility(s *scene) []Finding {
	return s.eachDisk(func(r *v1alpha1.Resource, sights []sight) []Finding {
		var found []Finding
		var untold []string
		for _, v := range sights {
			switch {
			case v.seen == nil:
				untold = append(untold, v.ref)
			case !v.seen.Visible:
				found = append(found, fail([]string{v.ref, resourceRef(r)},
					"%s does not see %s (%s): connect the disk to the host%s", v.node.Name, snapshot.Disk(r), v.seen.Message,
					s.ifEditable(", or remove the node from possibleOwners", resourceRef(r))))
			}
		}
		if len(untold) > 0 {
			found = append(found, unknown(append(untold, resourceRef(r)), "the agents of these nodes have not checked for %s yet", snapshot.Disk(r)))
		}
		return found
	})
}

func sameDisk(s *scene) []Finding {
	return s.eachDisk(func(r *v1alpha1.Resource, sights []sight) []Finding {
		by := map[string][]string{}
		var untold, all []string
		for _, v := range sights {
			switch {
			case v.seen == nil || !v.seen.Visible:
			case v.seen.Identity == "":
				untold = append(untold, v.ref)
			default:
				by[v.seen.Identity] = append(by[v.seen.Identity], v.node.Name)
				all = append(all, v.ref)
			}
		}
		var found []Finding
		if len(by) > 1 {
			found = append(found, fail(append(all, resourceRef(r)), "%s is not the same disk everywhere: %s; use a stable name, such as "+
				"/dev/disk/by-id/wwn-..., or mount the same file system", snapshot.Disk(r), unlike(slices.Sorted(maps.Keys(by)), by)))
		}
		if len(untold) > 0 && len(sights) > 1 {
			found = append(found, unknown(append(untold, resourceRef(r)),
				"these nodes see %s, but cannot identify it: it has no WWID, or no file system yet, or the agent is too old", snapshot.Disk(r)))
		}
		return found
	})
}

// reserves looks for disks that cannot keep an old owner from writing. Agents ask disks that nobody has whether they could.
func reserves(s *scene) []Finding {
	return s.eachDisk(func(r *v1alpha1.Resource, sights []sight) []Finding {
		var found []Finding
		kind, seen := v1alpha1.ReservationKind(""), false
		for _, v := range sights {
			if v.seen == nil || !v.seen.Visible {
				continue
			}
			seen = true
			kind = v.seen.Reservation
			for _, p := range v.node.Status.Agent.Problems {
				if r.Spec.PhysicalDisk != nil && p.Reason == typespec.ProblemUnsupported && p.Object == snapshot.Disk(r) {
					found = append(found, fail([]string{v.ref, resourceRef(r)}, "%s cannot use %s: %s; the disk must have SCSI-3 or NVMe persistent reservations",
						v.node.Name, p.Object, p.Message))
				}
			}
		}
		switch {
		case len(found) > 0 || !seen: // Visibility tells of disks that nobody sees
		case r.Status.Message != "": // see resourceFacts
			found = append(found, warning([]string{resourceRef(r)}, "the last attempt to reserve %s failed: %s", snapshot.Disk(r), r.Status.Message))
		case kind == v1alpha1.ReservationAdvisory:
			found = append(found, warning([]string{resourceRef(r)}, "the reservation of %s is only advisory: a hung previous owner could still write; "+
				"use a disk with persistent reservations, or configure a watchdog or power fencing", snapshot.Disk(r)))
		case kind == "" && r.Spec.PhysicalDisk == nil:
			found = append(found, unknown([]string{resourceRef(r)}, "no node has reserved %s yet, "+
				"so it is unknown whether its reservation is enforced: bring the group online", snapshot.Disk(r)))
		}
		return found
	})
}

// reserveFailure returns why a node has failed to reserve the disk, such as a foreign key, or "".
func reserveFailure(r *v1alpha1.Resource) string {
	if r.Status.Reason == string(lifecycle.ReasonReserveFailed) {
		return r.Status.Message
	}
	for _, m := range r.Status.Members {
		// A shared writer registers when it starts.
		if snapshot.SharedWriters(r) && m.Reason == string(lifecycle.ReasonStartFailed) {
			return m.Message
		}
	}
	return ""
}

func paths(s *scene) []Finding {
	return s.eachDisk(func(r *v1alpha1.Resource, sights []sight) []Finding {
		var single, untold []string
		for _, v := range sights {
			switch {
			case r.Spec.PhysicalDisk == nil || v.seen == nil || !v.seen.Visible:
			case v.seen.Paths == 1:
				single = append(single, v.ref)
			case v.seen.Paths == 0:
				untold = append(untold, v.ref)
			}
		}
		var found []Finding
		if len(single) > 0 {
			found = append(found, warning(append(single, resourceRef(r)),
				"these nodes have only one path to %s: one failed cable or port causes a failover; add a second path and use multipath", snapshot.Disk(r)))
		}
		if len(untold) > 0 {
			found = append(found, unknown(append(untold, resourceRef(r)),
				"these nodes cannot count the paths to %s: run `multipath -ll`, or `nvme list-subsys` for NVMe", snapshot.Disk(r)))
		}
		return found
	})
}
