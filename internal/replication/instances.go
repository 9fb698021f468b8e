// Package replication interprets what the agents report about the instances of promotable resources, for status and for operators.
// It is pure. It never decides a promotion: only the new owner does, from the replication record on the hosts.
package replication

import (
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/snapshot"
)

// NoRecord is the record version of a node that has no replication record.
const NoRecord = "none"

// Cluster is what the state of instances is derived from.
type Cluster struct {
	// Nodes are ordered by name.
	Nodes []*v1alpha1.Node
	// View is nil without quorum.
	View *model.View
}

// Of returns the Cluster of the objects.
func Of(o *snapshot.Objects) Cluster { return Cluster{Nodes: o.Nodes, View: o.View()} }

// Promotable returns the promotable ones among the resources.
func Promotable(resources []*v1alpha1.Resource) []*v1alpha1.Resource {
	var found []*v1alpha1.Resource
	for _, r := range resources {
		if r.Spec.Promotable() {
			found = append(found, r)
		}
	}
	return found
}

// Wanted reports whether the resource should have running instances. g may be nil.
func Wanted(g *v1alpha1.ResourceGroup, r *v1alpha1.Resource) bool {
	return g != nil && g.Spec.DesiredState != v1alpha1.DesiredOffline && g.DeletionTimestamp == nil &&
		r.Spec.DesiredState != v1alpha1.DesiredOffline && r.DeletionTimestamp == nil
}

// Reported returns the node's last report about the resource, or nil.
func Reported(n *v1alpha1.Node, r *v1alpha1.Resource) *v1alpha1.InstanceStatus {
	if n.Status.Agent == nil {
		return nil
	}
	for i := range n.Status.Agent.Instances {
		if instance := &n.Status.Agent.Instances[i]; instance.UID == r.Identity() {
			return &instance.InstanceStatus
		}
	}
	return nil
}

// Instances returns an entry for each possible owner, and for any other member of the view that still reports an instance. siblings
// are all resources of the group, including r. The entry of a node that cannot report has no role and is not fit.
func (c Cluster) Instances(g *v1alpha1.ResourceGroup, r *v1alpha1.Resource, siblings []*v1alpha1.Resource) Set {
	if g == nil || !r.Spec.Promotable() {
		return nil
	}
	var set Set
	var silent, incomplete []int
	for _, n := range c.Nodes {
		report := Reported(n, r)
		generation, up := c.View.Generation(model.NodeID(n.Status.ID))
		if (report == nil || !up) && !snapshot.HasInstance(g, siblings, n) {
			continue
		}
		entry := v1alpha1.ResourceInstance{Node: n.Name}
		if report != nil {
			report.DeepCopyInto(&entry.InstanceStatus)
		}
		if LacksWrites(&entry) {
			incomplete = append(incomplete, len(set))
		}
		switch {
		case c.View == nil:
			unknown(&entry, v1alpha1.GroupReasonNoQuorum, "no node reports quorum")
		case !up:
			unknown(&entry, v1alpha1.NodeReasonDown, "the node is down")
		case !c.connected(n):
			silent = append(silent, len(set))
		case report == nil || n.Status.Agent.Generation != int64(generation):
			unknown(&entry, v1alpha1.InstanceReasonNotReady, "the node has not reported a running instance")
		}
		set = append(set, entry)
	}
	set.markDisconnected(silent)
	set.applyNewestRecord()
	set.keepIncomplete(incomplete)
	set.limitFirstPromotion()
	return set
}

func (c Cluster) connected(n *v1alpha1.Node) bool {
	return c.View.ReachesAPI(model.NodeID(n.Status.ID))
}

// unknown replaces the parts of a report that hold only while the node keeps reporting.
func unknown(i *v1alpha1.ResourceInstance, reason, message string) {
	i.Role, i.Fit, i.Score, i.SyncPercent, i.Reason, i.Message = "", false, 0, 0, reason, message
	i.LagBytes, i.Archive = 0, nil
}

// Set is the instances of one resource, ordered by node.
type Set []v1alpha1.ResourceInstance

// On returns the instance on a node, or nil.
func (s Set) On(node string) *v1alpha1.ResourceInstance {
	return s.find(func(i *v1alpha1.ResourceInstance) bool { return i.Node == node })
}

// Primary returns the promoted instance, or nil.
func (s Set) Primary() *v1alpha1.ResourceInstance {
	return s.find(func(i *v1alpha1.ResourceInstance) bool { return i.Role == v1alpha1.RolePrimary })
}

func (s Set) find(match func(*v1alpha1.ResourceInstance) bool) *v1alpha1.ResourceInstance {
	for i := range s {
		if match(&s[i]) {
			return &s[i]
		}
	}
	return nil
}

// LastForced returns the latest forced promotion that any instance knows, or nil.
func (s Set) LastForced() *v1alpha1.ForcedPromotion {
	var last *v1alpha1.ForcedPromotion
	for i := range s {
		if f := s[i].LastForced; f != nil && (last == nil || last.Time.Before(&f.Time)) {
			last = f
		}
	}
	return last
}

// Record returns the instance with the newest replication record, or nil if none has a record.
func (s Set) Record() *v1alpha1.ResourceInstance {
	var newest *v1alpha1.ResourceInstance
	for i := range s {
		if HasRecord(&s[i].InstanceStatus) && (newest == nil || compareVersions(s[i].RecordVersion, newest.RecordVersion) > 0) {
			newest = &s[i]
		}
	}
	return newest
}

// HasNewestRecord reports whether an instance of the set has a replication record, and no other has a newer one.
func (s Set) HasNewestRecord(i *v1alpha1.ResourceInstance) bool {
	return HasRecord(&i.InstanceStatus) && compareVersions(i.RecordVersion, s.Record().RecordVersion) == 0
}

// LacksWrites reports whether the instance's data was found to be incomplete, whatever the record says.
func LacksWrites(i *v1alpha1.ResourceInstance) bool {
	return i.Reason == v1alpha1.InstanceReasonMissingWrites
}

// HasRecord reports whether the node has a replication record.
func HasRecord(i *v1alpha1.InstanceStatus) bool {
	return i.RecordVersion != "" && i.RecordVersion != NoRecord
}

// compareVersions orders record versions, which are numbers separated by dots. A suffix after a dash describes only the node.
func compareVersions(a, b string) int {
	return slices.Compare(versionParts(a), versionParts(b))
}

func versionParts(version string) []uint64 {
	var parts []uint64
	version, _, _ = strings.Cut(version, "-")
	for part := range strings.SplitSeq(version, ".") {
		n, _ := strconv.ParseUint(part, 10, 64) // anything else sorts first
		parts = append(parts, n)
	}
	return parts
}

// Absent reports whether the entry stands for a node whose report is out of date.
func Absent(i *v1alpha1.ResourceInstance) bool {
	return i.Role == "" && slices.Contains([]string{v1alpha1.NodeReasonDown, v1alpha1.GroupReasonNoQuorum, disconnected}, i.Reason)
}

const disconnected = string(model.ReasonAgentDisconnected)

// markDisconnected handles members that cannot reach the API server. A primary among them keeps running, so it keeps its role unless
// the newest record names another node.
func (s Set) markDisconnected(silent []int) {
	for _, at := range silent {
		i, record := &s[at], s.Record()
		primary := i.Role == v1alpha1.RolePrimary && record != nil && record.Primary == i.Node
		archive := i.Archive
		unknown(i, disconnected, "the node's agent cannot reach the API server, so its report may be out of date")
		if primary {
			i.Role, i.Fit, i.Archive = v1alpha1.RolePrimary, true, archive
		}
	}
}

// applyNewestRecord corrects the absent nodes, whose last report cannot show that the primary has dropped them since.
func (s Set) applyNewestRecord() {
	record, running := s.Record(), s.Primary() != nil
	if record == nil {
		return
	}
	for at := range s {
		switch i := &s[at]; {
		case !Absent(i):
		case i.Node == record.Primary:
			i.InSync = true
		case compareVersions(i.RecordVersion, record.RecordVersion) < 0, running && i.Reason == v1alpha1.NodeReasonDown:
			i.InSync = false
		}
	}
}

// keepIncomplete takes the entries whose nodes last reported MissingWrites. One whose reason was replaced, for example by NodeDown,
// must not appear to have every write again.
func (s Set) keepIncomplete(incomplete []int) {
	for _, at := range incomplete {
		if i := &s[at]; !LacksWrites(i) && i.Role != v1alpha1.RolePrimary {
			i.InSync = false
		}
	}
}

// limitFirstPromotion shows an empty instance as fit only if the placement policy would start the group there.
func (s Set) limitFirstPromotion() {
	other := s.find(func(i *v1alpha1.ResourceInstance) bool { return !i.Empty })
	for at := range s {
		if i := &s[at]; other != nil && i.Fit && i.Empty && i.Role != v1alpha1.RolePrimary && !HasRecord(&i.InstanceStatus) {
			i.Fit, i.Reason = false, v1alpha1.InstanceReasonNotReady
			i.Message = "it has no data, and " + other.Node + " has not reported that it has none either"
		}
	}
}
