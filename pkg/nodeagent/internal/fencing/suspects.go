package fencing

import (
	"encoding/json"
	"maps"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/snapshot"
)

// lostHost records what one generation of a lost host may still run (O66). Edits of objects only ever add to it.
// Its maps and slices are shared with the monitor, so they are replaced and never changed.
type lostHost struct {
	lifecycle.UnfencedHost
	// Node says how the host is fenced, also after its Node is deleted.
	Node state.NodeSettings `json:"node"`
	// Unsafe says that the host had a resource that no disk or address fences.
	Unsafe bool `json:"unsafe,omitempty"`
	// Stopped says that the generation is known to run nothing.
	Stopped bool `json:"stopped,omitempty"`
}

func (h *lostHost) blocking() bool { return h.Unsafe && !h.Stopped }

// awaitsPower reports whether only power fencing, a confirmation or the host's return ends the wait.
func (h *lostHost) awaitsPower() bool { return h.blocking() && h.Node.OnlyPower }

// examine adds what the objects show. erased says that the host has had an unsafe resource which they may not show.
// fresh says that this is the first look at them since the loss.
func (h *lostHost) examine(o *snapshot.Objects, erased, fresh bool) {
	byGroup := o.ResourcesByGroup()
	suspects := h.suspects(o, byGroup)
	if fresh {
		suspects = append(suspects, h.editedUnseen(o, byGroup)...)
	}
	if !h.Unsafe && !erased && len(suspects) == 0 {
		return
	}
	exempt := map[string]string{}
	maps.Copy(exempt, h.Exempt)
	known := func(*v1alpha1.Resource) bool { return !h.Unsafe }
	if erased && !h.Unsafe {
		known = h.predatesEdits(o)
	}
	for _, r := range o.Resources {
		// Nobody can edit the control plane, and a rebuild creates its resources again.
		if known(r) || snapshot.IsControlPlane(r) {
			exempt[r.Identity()] = fingerprint(r, byGroup)
		}
	}
	for _, r := range suspects {
		if original, listed := exempt[r.Identity()]; listed {
			h.Suspects = append(slices.Clip(h.Suspects), original)
			delete(exempt, r.Identity())
		}
	}
	h.Unsafe = true
	h.Exempt = exempt
}

// suspects returns the resources that the host may run by their groups' assignments, and that only its end fences.
func (h *lostHost) suspects(o *snapshot.Objects, byGroup map[model.GroupKey][]*v1alpha1.Resource) []*v1alpha1.Resource {
	uncoveredOf := o.UncoveredOn(h.Node.GuardsAddresses)
	leaving := o.Leaving()
	var suspects []*v1alpha1.Resource
	for _, g := range o.Groups {
		if !h.mayRun(g) {
			continue
		}
		key := snapshot.Key(g)
		uncovered := uncoveredOf(byGroup[key])
		// Only the next owner learns that a disk gives no proof (O19), or that a process bypasses its address.
		unexpected := func(r *v1alpha1.Resource) bool {
			return r.Spec.IPAddress == nil && !slices.Contains(uncovered, r) && h.aloneDelays(g, r)
		}
		if slices.ContainsFunc(byGroup[key], unexpected) {
			uncovered = byGroup[key]
		}
		suspects = append(suspects, uncovered...)
		for _, r := range leaving[key] {
			if snapshot.HeldByOther(r) {
				suspects = append(suspects, r)
			}
		}
	}
	return suspects
}

// editedUnseen returns the resources whose edits the host has not confirmed. It may have hung before the edit, and then
// runs an earlier spec, which need not depend on the disk or address that the present one names.
func (h *lostHost) editedUnseen(
	o *snapshot.Objects, byGroup map[model.GroupKey][]*v1alpha1.Resource,
) (edited []*v1alpha1.Resource) {
	for _, g := range o.Groups {
		if !h.mayRun(g) {
			continue
		}
		for _, r := range byGroup[snapshot.Key(g)] {
			fencesItself := r.Spec.IPAddress != nil || snapshot.Disk(r) != ""
			seen := r.Status.ObservedGeneration
			unconfirmed := seen > 0 && seen < snapshot.InEffect(r).Generation
			if unconfirmed && !fencesItself && h.reportedLast(r) {
				edited = append(edited, r)
			}
		}
	}
	return edited
}

// reportedLast reports whether no other owner has written the resource's status since this host.
func (h *lostHost) reportedLast(r *v1alpha1.Resource) bool {
	return r.Status.Node == h.Owner.Node || r.Status.Reason == v1alpha1.ResourceReasonOwnerDown
}

// mayRun reports whether the host is the owner or an unproven owner of a failover group that an operator can edit.
func (h *lostHost) mayRun(g *v1alpha1.ResourceGroup) bool {
	if snapshot.Balanced(g) || snapshot.IsControlPlane(g) {
		return false
	}
	a := snapshot.Assignment(g.Status.Assignment)
	isHost := func(o model.Owner) bool { return o.ID == h.Owner.ID && o.Generation == h.Owner.Generation }
	return isHost(model.Owner{ID: a.ID, Generation: a.Generation}) || slices.ContainsFunc(a.Unproven, isHost)
}

// aloneDelays reports whether the group's new owner waits with the resource for this host and no other.
func (h *lostHost) aloneDelays(g *v1alpha1.ResourceGroup, r *v1alpha1.Resource) bool {
	a := g.Status.Assignment
	alone := len(a.Unproven) == 1 && model.NodeID(a.Unproven[0].NodeID) == h.Owner.ID
	return alone && waitsForProof(r) && r.Status.Epoch == a.Epoch
}

// ranDeletedGroup reports whether the host's last report has a running group whose object is gone.
func (h *lostHost) ranDeletedGroup(o *snapshot.Objects) bool {
	n := o.NodeByID(int32(h.Owner.ID))
	if n == nil || n.Status.Agent == nil || n.Status.Agent.Generation != int64(h.Owner.Generation) {
		return false
	}
	exists := make(map[string]bool, len(o.Groups))
	for _, g := range o.Groups {
		exists[g.Identity()] = true
	}
	deleted := func(g v1alpha1.AgentGroup) bool { return g.Epoch > 0 && !exists[g.UID] }
	return slices.ContainsFunc(n.Status.Agent.Groups, deleted)
}

// predatesEdits returns a test for the resources that no edit since the host's loss has created or taken from it. The
// other agents have blocked those, so they have never been online, still wait, or were last seen on the host.
func (h *lostHost) predatesEdits(o *snapshot.Objects) func(*v1alpha1.Resource) bool {
	listsHost := map[model.GroupKey]bool{}
	for _, g := range o.Groups {
		listsHost[snapshot.Key(g)] = h.mayRun(g)
	}
	return func(r *v1alpha1.Resource) bool {
		taken := snapshot.Moving(r) || h.reportedLast(r) && !listsHost[snapshot.GroupKeyOf(r)]
		ran := r.Status.Provisioned || r.Status.State == v1alpha1.ResourceOnline
		return ran && !taken && !waitsForProof(r)
	}
}

func waitsForProof(r *v1alpha1.Resource) bool {
	return r.Status.Reason == string(lifecycle.ReasonWaitingForProof)
}

// fingerprint is the one that the monitor computes. It is empty for a spec that cannot be encoded, which never starts.
func fingerprint(r *v1alpha1.Resource, byGroup map[model.GroupKey][]*v1alpha1.Resource) string {
	spec, _ := json.Marshal(r.Spec)
	networkName := snapshot.NetworkNameOf(r, byGroup[snapshot.GroupKeyOf(r)])
	sum, _ := lifecycle.Fingerprint(string(r.Spec.Type), spec, networkName)
	return sum
}
