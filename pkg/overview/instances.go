package overview

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/plural"
	"github.com/quorate/quorate/internal/printable"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/internal/replication"
	"github.com/quorate/quorate/pkg/snapshot"
)

// Replicated is a promotable resource with its instances.
type Replicated struct {
	Namespace string                      `json:"namespace"`
	Name      string                      `json:"name"`
	Group     string                      `json:"group"`
	Instances []v1alpha1.ResourceInstance `json:"instances"`
	// Choices are the ways to get a primary while no instance is fit.
	Choices []replication.Choice `json:"choices,omitempty"`
}

// replicatedOf lists the promotable resources of the groups that should have instances.
func replicatedOf(o *snapshot.Objects) []Replicated {
	var list []Replicated
	for _, r := range o.Resources {
		if len(r.Status.Instances) == 0 {
			continue
		}
		g := o.Group(snapshot.GroupKeyOf(snapshot.InEffect(r)))
		if !replication.Wanted(g, r) || failoverReason(g) == "" {
			continue
		}
		row := Replicated{Namespace: r.Namespace, Name: r.Name, Group: g.Name, Instances: r.Status.Instances}
		if failoverReason(g) == v1alpha1.GroupReasonPromotionBlocked {
			row.Choices = replication.Set(r.Status.Instances).Choices()
		}
		list = append(list, row)
	}
	return list
}

func failoverReason(g *v1alpha1.ResourceGroup) string {
	if c := meta.FindStatusCondition(g.Status.Conditions, v1alpha1.GroupConditionFailoverPossible); c != nil {
		return c.Reason
	}
	return ""
}

// markUnknown keeps a stale status from showing a primary or a fit instance.
func (r *Replicated) markUnknown(cause *Finding) {
	instances := make([]v1alpha1.ResourceInstance, len(r.Instances))
	for i := range instances {
		instances[i].Node, instances[i].Reason = r.Instances[i].Node, cause.Reason
		instances[i].Message = "last known role: " + Role(&r.Instances[i])
	}
	r.Instances, r.Choices = instances, nil
}

// Role is the role of an instance for display: Down or Unknown if its node does not report one.
func Role(i *v1alpha1.ResourceInstance) string {
	if i.Role == "" && i.Reason == v1alpha1.NodeReasonDown {
		return string(v1alpha1.NodeDown)
	}
	return cmp.Or(string(i.Role), string(Unknown))
}

// InSync is yes or no, or async for a member of the in-sync set that the primary does not wait for.
func InSync(i *v1alpha1.ResourceInstance) string {
	switch {
	case !i.InSync, replication.LacksWrites(i):
		return "no"
	case i.ManualFailover && i.Primary != i.Node:
		return "async"
	}
	return "yes"
}

// blockedFinding lists the choices for a group that has no primary and no fit instance; nil for any other group.
func blockedFinding(s subject, g *v1alpha1.ResourceGroup, resources []*v1alpha1.Resource) *Finding {
	c := meta.FindStatusCondition(g.Status.Conditions, v1alpha1.GroupConditionFailoverPossible)
	if c == nil || c.Reason != v1alpha1.GroupReasonPromotionBlocked {
		return nil
	}
	var names, steps []string
	for _, r := range resources {
		choices := replication.Set(r.Status.Instances).Choices()
		if len(choices) == 0 || choices[0].Kind == replication.Move {
			continue
		}
		names = append(names, r.Name)
		for _, choice := range choices {
			step := choice.String()
			if choice.Kind == replication.Promote {
				step += problem.Step{
					Template: ": {promote}", Namespace: r.Namespace, Resource: r.Name, Node: choice.Node,
				}.Text()
			}
			steps = append(steps, step)
		}
	}
	f := s.shows(problem.Group.Find(c.Reason), c)
	if len(steps) > 0 {
		if awaited := awaitedHosts(resources); len(awaited) > 0 {
			lost := plural.Clause(awaited, "is lost for good and stays off", "are lost for good and stay off")
			steps = append(steps, "if "+lost+", restore all groups: "+problem.GoneCommand(awaited))
		}
		s = s.on(names[0], "").with(printable.Line(strings.Join(steps, "; or ")))
		f = s.has(problem.Group.Variant(c.Reason, "Choices"),
			"no primary runs, and no instance of "+strings.Join(names, ", ")+" is fit for promotion")
	}
	f.Since = g.Status.Since
	return &f
}

// replicaFindings reports a group that could not fail over, and the instances that need attention.
func replicaFindings(s subject, g *v1alpha1.ResourceGroup, resources []*v1alpha1.Resource) []Finding {
	c := meta.FindStatusCondition(g.Status.Conditions, v1alpha1.GroupConditionFailoverPossible)
	reason := failoverReason(g)
	var list []Finding
	if reason == v1alpha1.GroupReasonNoFitReplica || reason == v1alpha1.GroupReasonManualFailover {
		list = append(list, s.shows(problem.Group.Find(reason), c))
	}
	for _, r := range resources {
		wanted := c != nil && r.Spec.DesiredState != v1alpha1.DesiredOffline
		for at := range r.Status.Instances {
			i := &r.Status.Instances[at]
			if !wanted && !writesAtRisk(i) {
				continue
			}
			blocked := wanted && reason == v1alpha1.GroupReasonPromotionBlocked
			if f := instanceFinding(s.on(r.Name, i.Node), r, i, blocked); f != nil {
				list = append(list, *f)
			}
			if archiveFails(i) {
				list = append(list, archiveFinding(s.on(r.Name, i.Node), i))
			}
		}
	}
	return list
}

// writesAtRisk reports whether the instance lacks writes, or has some that the primary lacks.
func writesAtRisk(i *v1alpha1.ResourceInstance) bool {
	return replication.LacksWrites(i) || i.Reason == v1alpha1.InstanceReasonDiverged
}

// instanceFinding returns nil for a healthy instance, and for one that its node's finding, blockedFinding or archiveFinding covers.
func instanceFinding(s subject, r *v1alpha1.Resource, i *v1alpha1.ResourceInstance, blocked bool) *Finding {
	if i.Reason == "" || i.Reason == reasonArchiveFailing || replication.Absent(i) {
		return nil
	}
	if blocked && replication.Unusable(i) == "" {
		return nil
	}
	f := s.has(instanceProblem(r, i), fmt.Sprintf("%s on %s: %s", r.Name, i.Node, InstanceNote(i)))
	f.Reason = i.Reason
	f.Since = i.OutOfSyncSince
	return &f
}

func instanceProblem(r *v1alpha1.Resource, i *v1alpha1.ResourceInstance) *problem.Definition {
	switch i.Reason {
	case v1alpha1.InstanceReasonDiverged, v1alpha1.InstanceReasonForeignData, v1alpha1.InstanceReasonDataDamaged:
		if i.DataID == "" && i.Role != v1alpha1.RolePrimary {
			return problem.Instance.Find("") // a request to discard needs the data's id
		}
		return problem.Instance.Variant(i.Reason, discardCause(r, i))
	case "RepairBlocked", "SnapshotFailed", "SpecNotApplied", v1alpha1.InstanceReasonRecordNotStored:
		return problem.Instance.Find(i.Reason)
	}
	if i.Role == v1alpha1.RoleSyncing && !writesAtRisk(i) {
		return problem.Instance.Variant("", "Syncing")
	}
	return problem.Instance.Find(i.Reason)
}

// discardCause selects the advice for data that an instance refuses to overwrite.
func discardCause(r *v1alpha1.Resource, i *v1alpha1.ResourceInstance) string {
	switch set := replication.Set(r.Status.Instances); {
	case set.Primary() == nil:
		return "NoPrimary"
	case i.Role == v1alpha1.RolePrimary:
		return "Primary"
	case r.Spec.PostgreSQL == nil:
		return ""
	case set.LastForced() == nil:
		return "Unexplained"
	}
	return "Forced"
}

// InstanceNote describes the progress or the problem of an instance; it is empty for one that is simply in sync.
func InstanceNote(i *v1alpha1.ResourceInstance) string {
	var parts []string
	if i.Role == v1alpha1.RoleSyncing {
		parts = append(parts, fmt.Sprintf("%d%% copied", i.SyncPercent))
	}
	if why := cmp.Or(i.Message, i.Reason); why != "" && i.Reason != reasonArchiveFailing {
		parts = append(parts, why)
	}
	if i.LagBytes > 0 {
		parts = append(parts, fmt.Sprintf("at least %d MiB behind", i.LagBytes>>20))
	}
	if note := archiveNote(i); note != "" {
		parts = append(parts, note)
	}
	if r := i.Restore; r != nil && !replication.Absent(i) {
		parts = append(parts, withDetail("restore "+strings.ToLower(string(r.Phase)), r.Message))
	}
	if i.Position != "" {
		parts = append(parts, "data ends at "+i.Position)
	}
	if f := i.LastForced; f != nil && f.Node == i.Node && i.Role == v1alpha1.RolePrimary {
		parts = append(parts, fmt.Sprintf("promotion forced by %s at %s", cmp.Or(f.User, "an operator"), f.Time.UTC().Format(time.RFC3339)))
	}
	return strings.Join(parts, "; ")
}

func (v *Overview) writeInstances(b *strings.Builder, s Style) {
	if len(v.Replicated) == 0 {
		return
	}
	t := table{painted: 2}
	t.add("REPLICATED", "NODE", "ROLE", "FIT", "IN SYNC", "NOTES")
	yes := map[bool]string{true: "yes", false: "no"}
	hidden := 0
	for _, r := range v.Replicated {
		if len(t.rows) > shownRows && !s.Wide {
			hidden++
			continue
		}
		for at := range r.Instances {
			i := &r.Instances[at]
			t.add(r.Namespace+"/"+r.Name, i.Node, Role(i), yes[i.Fit], InSync(i), s.cut(InstanceNote(i)))
		}
	}
	b.WriteByte('\n')
	t.write(b, s.Paint)
	if hidden > 0 {
		fmt.Fprintf(b, "and %s: -o wide shows them\n", Count(hidden, "more replicated resource"))
	}
}
