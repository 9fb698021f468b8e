package overview

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/printable"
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
func blockedFinding(g *v1alpha1.ResourceGroup, resources []*v1alpha1.Resource) *Finding {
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
				step += fmt.Sprintf(": `kubectl quorate promote %s --node %s -n %s`", r.Name, choice.Node, r.Namespace)
			}
			steps = append(steps, step)
		}
	}
	f := about(Error, "ResourceGroup", g.Name, c, "kubectl describe rg "+g.Name+" -n "+g.Namespace)
	if f.Namespace, f.Since = g.Namespace, g.Status.Since; len(steps) > 0 {
		f.Message, f.Next = "no primary runs, and no instance of "+strings.Join(names, ", ")+" is fit for promotion", printable.Line(strings.Join(steps, "; or "))
	}
	return &f
}

// replicaFindings reports a group that could not fail over, and the instances that need attention.
func replicaFindings(g *v1alpha1.ResourceGroup, resources []*v1alpha1.Resource) []Finding {
	c := meta.FindStatusCondition(g.Status.Conditions, v1alpha1.GroupConditionFailoverPossible)
	reason := failoverReason(g)
	var list []Finding
	switch reason {
	case v1alpha1.GroupReasonNoFitReplica:
		list = append(list, about(Warning, "ResourceGroup", g.Name, c, "bring back or resume a replica's node, repair its instance, or wait until it has caught up"))
	case v1alpha1.GroupReasonManualFailover:
		list = append(list, about(Notice, "ResourceGroup", g.Name, c, "if the primary fails, bring it back or run kubectl quorate promote"))
	}
	for _, r := range resources {
		wanted := c != nil && r.Spec.DesiredState != v1alpha1.DesiredOffline
		for at := range r.Status.Instances {
			i := &r.Status.Instances[at]
			if !wanted && !writesAtRisk(i) {
				continue
			}
			if f := instanceFinding(r, i, wanted && reason == v1alpha1.GroupReasonPromotionBlocked); f != nil {
				list = append(list, *f)
			}
			if archiveFails(i) {
				list = append(list, archiveFinding(r, i))
			}
		}
	}
	for i := range list {
		list[i].Kind, list[i].Namespace, list[i].Name = "ResourceGroup", g.Namespace, g.Name
	}
	return list
}

// writesAtRisk reports whether the instance lacks writes, or has some that the primary lacks.
func writesAtRisk(i *v1alpha1.ResourceInstance) bool {
	return replication.LacksWrites(i) || i.Reason == v1alpha1.InstanceReasonDiverged
}

// instanceFinding returns nil for a healthy instance, and for one that its node's finding, blockedFinding or archiveFinding covers.
func instanceFinding(r *v1alpha1.Resource, i *v1alpha1.ResourceInstance, blocked bool) *Finding {
	if i.Reason == "" || i.Reason == reasonArchiveFailing || replication.Absent(i) {
		return nil
	}
	f := &Finding{
		Severity: Warning, Reason: i.Reason, Message: fmt.Sprintf("%s on %s: %s", r.Name, i.Node, InstanceNote(i)), Since: i.OutOfSyncSince,
		Next: fmt.Sprintf("kubectl quorate logs res/%s -n %s; %s", r.Name, r.Namespace, readAgentLog(i.Node)),
	}
	if blocked && replication.Unusable(i) == "" {
		return nil
	}
	adviseOnInstance(f, r, i)
	return f
}

// adviseOnInstance adapts the finding's next step and severity to the instance's problem.
func adviseOnInstance(f *Finding, r *v1alpha1.Resource, i *v1alpha1.ResourceInstance) {
	switch {
	case i.DataID != "" && (i.Reason == v1alpha1.InstanceReasonDiverged || i.Reason == v1alpha1.InstanceReasonForeignData):
		// Other instances also have a dataID, such as one with a bad parameter or link. Their data is not the problem.
		f.Next = discardStep(r, i)
	case i.Reason == "DataDamaged" && i.DataID != "" && i.Role != v1alpha1.RolePrimary:
		f.Next = "check the disk of " + i.Node + "; " + discardStep(r, i)
	case i.Reason == "RepairBlocked", i.Reason == "SpecNotApplied":
		f.Next = "make the change that the message names; " + f.Next
	case i.Reason == v1alpha1.InstanceReasonRecordNotStored:
		f.Next = "check TCP between all nodes on heartbeat.port, and that their state directories are writable; repair the faulty host, or power it off"
	case i.Reason == v1alpha1.InstanceReasonUnreplicatedData:
		f.Severity, f.Next = Notice, "if you need that data after a move or failover, make the change that the message names"
	case replication.LacksWrites(i):
		f.Next = "keep the other copies, and check the disk of " + i.Node + "; " + f.Next
	case i.Role == v1alpha1.RoleSyncing && !writesAtRisk(i):
		f.Severity, f.Next = Notice, "wait for the copy to finish"
	case i.Reason == v1alpha1.InstanceReasonOutOfSync:
		f.Next = "if the replica does not catch up, check its connection to the primary; " + readAgentLog(i.Node)
	}
}

// discardStep says how to replace data that an instance refuses to overwrite.
func discardStep(r *v1alpha1.Resource, i *v1alpha1.ResourceInstance) string {
	command := fmt.Sprintf("`kubectl quorate reinitialize %s --node %s -n %s`", r.Name, i.Node, r.Namespace)
	if replication.Set(r.Status.Instances).Primary() == nil {
		return "no primary runs, so this may be the only copy: check that the Resource describes this data correctly; only if it is unwanted, discard it with " + command
	}
	unexplained := i.Reason == v1alpha1.InstanceReasonDiverged && replication.Set(r.Status.Instances).LastForced() == nil
	if unexplained && r.Spec.PostgreSQL != nil {
		return fmt.Sprintf("the primary may be the copy that has lost data: compare both, then keep this one with "+
			"`kubectl quorate promote %s --node %s -n %s`, or replace it with %s", r.Name, i.Node, r.Namespace, command)
	}
	step := fmt.Sprintf("the data is kept; copy what you need from %s, then discard it with %s", i.Node, command)
	if i.Reason == v1alpha1.InstanceReasonDiverged && r.Spec.PostgreSQL != nil {
		step += fmt.Sprintf("; to return to this copy instead, see `kubectl quorate promote %s --node %s -n %s`",
			r.Name, i.Node, r.Namespace)
	}
	return step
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
