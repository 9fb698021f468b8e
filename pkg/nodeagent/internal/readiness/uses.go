package readiness

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/pkg/cgroup"
	"github.com/quorate/quorate/pkg/nodeagent/internal/usage"
	"github.com/quorate/quorate/pkg/snapshot"
)

const (
	// maxUses and maxUsedItems are within the limits of the API.
	maxUses      = 256
	maxUsedItems = 256
	// maxUsedBytes bounds what all workloads together add to the Node.
	maxUsedBytes = 64 << 10
	// maxDataFindings is the number of places that are reported for one workload.
	maxDataFindings = 4
	// everyFile is the pattern with which an operator accepts that a workload's files are not checked.
	everyFile = "/*"

	// softwareItem begins an item that a standby only needs to have: "software PACKAGE PATH". PACKAGE may be empty.
	softwareItem = "software "
)

func formatSoftware(s usage.Software) string { return softwareItem + s.Package + " " + s.Path }

func parseSoftware(item string) (usage.Software, bool) {
	rest, isSoftware := strings.CutPrefix(item, softwareItem)
	name, path, _ := strings.Cut(rest, " ")
	return usage.Software{Path: path, Package: name}, isSoftware
}

// acceptsOnDisk reports whether an operator has accepted a path on a disk of the workload's group. An entry for the
// mount point does not count: the wizard writes it to accept the hosts' own files beneath the mount.
func (s *survey) acceptsOnDisk(w *workload, path string) bool {
	patterns := slices.Concat(s.ignored, checksOf(w.Resource).Ignore)
	return ignoredBy(slices.DeleteFunc(patterns, func(pattern string) bool { return s.mounted[pattern] }), path)
}

// skipsFor is skips with the workload's own list, which applies to no other resource unless the type runs as root.
func (s *survey) skipsFor(w *workload, item string) bool {
	accepted := ignoredBy(s.ignored, item) || ignoredBy(checksOf(w.Resource).Ignore, item)
	return accepted || s.skips(item) && !s.followsOtherGroup(w, item)
}

// followsOtherGroup reports whether a file is in the checkpoint of a group that may fail over later, or elsewhere.
func (s *survey) followsOtherGroup(w *workload, path string) bool {
	return anyAbove(path, func(dir string) bool {
		group, isCheckpoint := s.follows[dir]
		return isCheckpoint && group != snapshot.GroupKeyOf(w.Resource)
	})
}

// observe learns what the workloads on this host use. It adds their items and findings to the survey, and returns
// the lists for their standbys.
func (c *Checker) observe(r *round, workloads []*workload, s *survey) []v1alpha1.WorkloadUse {
	host := usage.Host{IsDisk: func(path string) bool { return anyAbove(path, func(dir string) bool { return s.mounted[dir] }) }}
	var targets []usage.Workload
	var owned []*workload
	for _, w := range workloads {
		if !w.description.Type.Observed {
			continue
		}
		host.MayRun = true

		// A replica is promoted without a restart, so its start counts too.
		isOwner := r.groupOf(w).Status.Owner == r.self.Name
		target := c.toObserve(r, w, s)
		target.Elsewhere = !isOwner && !w.isReplicated()
		targets = append(targets, target)
		if isOwner {
			owned = append(owned, w)
		}
	}

	observed, sampled := c.observer.Observe(host, targets)
	c.edits.begin(s, c.observer.Followed())
	defer c.edits.end()
	if sampled && len(owned) > 0 {
		s.problems = append(s.problems, v1alpha1.AgentProblem{
			Reason: problem.NotCompared, Cause: problem.Sampled, Object: "opened files",
			Message: "not checked completely, because this host opens too many different files",
		})
	}

	var uses []v1alpha1.WorkloadUse
	room := maxUsedBytes
	for _, w := range owned {
		use := observed[w.Identity()]
		if use == nil {
			continue
		}
		if len(uses) == maxUses {
			room = 0
		}
		if items := s.addUse(w, use, &room); len(items) > 0 {
			uses = append(uses, v1alpha1.WorkloadUse{Resource: typespec.ProblemObject(w.Resource), Items: items})
		}
		s.problems = append(s.problems, dataProblems(w, use, r.moverOf(w))...)
		s.problems = append(s.problems, r.addressProblems(w, use.Listens)...)
		if onlineOn(w.Resource, r.self.Name) {
			s.problems = append(s.problems, c.edits.check(w, use.Settings)...)
		}
	}
	return uses
}

func (w *workload) isReplicated() bool {
	return slices.ContainsFunc(w.description.Claims, func(c typespec.Claim) bool { return c.Use == typespec.DataDirectory })
}

func (c *Checker) toObserve(r *round, w *workload, s *survey) usage.Workload {
	target := usage.Workload{
		UID:     w.Identity(),
		Started: onlineOn(w.Resource, r.self.Name) || w.isReplicated(),
		Disks:   r.mountPoints(w),
		Skips:   func(path string) bool { return s.skipsFor(w, path) },
		Accepts: func(path string) bool { return s.acceptsOnDisk(w, path) },
	}
	if prefix := w.description.Type.CgroupPrefix; prefix != "" {
		target.Cgroups = []string{filepath.Join(c.cfg.CgroupRoot, prefix+target.UID)}
	} else if mount, err := cgroup.Mount(c.cfg.CgroupRoot); err == nil {
		for _, name := range w.cgroups {
			target.Cgroups = append(target.Cgroups, filepath.Join(mount, name))
		}
	}
	return target
}

// mountPoints returns where the disks of a workload's group are mounted.
func (r *round) mountPoints(w *workload) []string {
	var paths []string
	for _, resource := range r.byGroup[snapshot.GroupKeyOf(w.Resource)] {
		for _, claim := range typespec.Describe(&resource.Spec).Claims {
			if claim.Use == typespec.MountPoint {
				paths = append(paths, spellings(claim.Path)...)
			}
		}
	}
	return paths
}

// itemsOf lists what a workload has used, in the form in which its standbys check it.
func (s *survey) itemsOf(w *workload, use *usage.Use) []string {
	var items []string
	if w.description.Type.RunsAsRoot {
		for _, name := range use.Users {
			items = append(items, "user "+name)
		}
	}

	// Each replica runs with its own host's files, such as a certificate with that host's name. Another group's
	// checkpoint is older on every host but that group's owner. Such files only have to exist.
	for _, path := range use.Inputs {
		if !w.description.Type.RunsAsRoot || s.followsOtherGroup(w, path) {
			path = formatSoftware(usage.Software{Path: path})
		}
		items = append(items, path)
	}
	for _, software := range use.Software {
		items = append(items, formatSoftware(software))
	}
	return items
}

// addUse surveys what a workload has used, and returns the items that fit into the given number of bytes.
func (s *survey) addUse(w *workload, use *usage.Use, room *int) []string {
	var items []string
	incomplete := use.Incomplete
	for _, item := range s.itemsOf(w, use) {
		_, isSoftware := parseSoftware(item)
		switch {
		case !isSoftware && s.skipsFor(w, item):
		case !publishable(item):
			incomplete = "it uses a file whose name is too long or not printable"
		case len(items) == maxUsedItems || len(item) > *room || !isSoftware && len(s.items) >= maxItems:
			incomplete = "this host's workloads use too many files"
		default:
			*room -= len(item)
			items = append(items, item)
			if !isSoftware {
				s.add(item)
			}
		}
	}

	if incomplete != "" && !s.skipsFor(w, everyFile) {
		s.problems = append(s.problems, v1alpha1.AgentProblem{
			Reason: problem.NotCompared, Cause: problem.NotChecked, Object: typespec.ProblemObject(w.Resource),
			Message: "the files that it uses are not checked completely, because " + incomplete,
		})
	}
	return items
}

// dataProblems reports the data that would not serve a workload on another host.
func dataProblems(w *workload, use *usage.Use, m mover) []v1alpha1.AgentProblem {
	name := typespec.ProblemObject(w.Resource)
	var list []v1alpha1.AgentProblem
	for _, path := range use.Data[:min(len(use.Data), maxDataFindings)] {
		message := fmt.Sprintf("%s writes data here that stays behind in a failover", name)
		if command := m.commandFor([]string{path}); command != "" {
			message += fmt.Sprintf("; to move it, run `%s` on this host", command)
		}
		list = append(list, v1alpha1.AgentProblem{
			Reason: problem.ResourceWarning, Cause: problem.DataOnHost, Object: path, Message: message,
		})
	}
	for _, path := range use.NamedAfterHost[:min(len(use.NamedAfterHost), maxDataFindings)] {
		list = append(list, v1alpha1.AgentProblem{
			Reason: problem.ResourceWarning, Cause: problem.HostNameInData, Object: path,
			Message: fmt.Sprintf("%s files data under this host's name, and may look for another name after a failover", name),
		})
	}
	return list
}
