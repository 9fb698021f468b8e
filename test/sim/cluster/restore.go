package cluster

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/snapshot"
)

// start records that a node started a group at an epoch.
type start struct {
	// group is the group's uid, and scope the key under which its epochs are compared (ofNode).
	group, scope string
	epoch        model.Epoch
	by           model.Member
	// erased is set while a restore has removed the epoch from the API server, so that only the node is sure to know it.
	erased bool
}

// started logs a start for restored and forgetErased.
func (k *checker) started(inst *instance) {
	s := start{group: inst.group, scope: ofNode(inst), epoch: inst.epoch, by: model.Member{ID: inst.node.id, Generation: inst.life}}
	// A node that restarts a resource from its record can start an epoch for the first time after the restore has erased it.
	s.erased = k.erased[grant{epochKey(s.group, s.epoch), s.by}]
	if !slices.Contains(k.starts, s) {
		k.starts = append(k.starts, s)
	}
}

// apiEpoch returns the highest epoch that the API server has assigned for a group, or 0 if it lacks the group.
func (k *checker) apiEpoch(uid string) model.Epoch {
	for _, o := range k.c.api.objects {
		if g, ok := o.(*v1alpha1.ResourceGroup); ok && g.Identity() == uid && g.Status.Assignment != nil {
			return snapshot.Assignment(g.Status.Assignment).LastEpoch()
		}
	}
	return 0
}

// restored relaxes S5 after a restore, but only for epochs above the backup's. Such an epoch may be assigned again if no node has
// started it, or once the generation that started it has ended: then nothing may be left that knows of it.
func (k *checker) restored() {
	for i := range k.starts {
		k.starts[i].erased = k.starts[i].epoch > k.apiEpoch(k.starts[i].group)
	}
	maps.DeleteFunc(k.owners, func(at groupEpoch, owner model.Member) bool {
		_, started := k.starters[at]
		k.erased[grant{at, owner}] = at.epoch > k.apiEpoch(at.group)
		return !started && k.erased[grant{at, owner}]
	})
	k.forgetErased()
}

// forgetErased forgets the erased epochs whose generations have ended before the API server caught up with them.
func (k *checker) forgetErased() {
	before := len(k.starts)
	k.starts = slices.DeleteFunc(k.starts, func(s start) bool {
		n := k.c.nodes[s.by.ID-1]
		if !s.erased || n.up && n.lease.Generation == s.by.Generation && n.now() <= n.lease.KeepingUntil || s.epoch <= k.apiEpoch(s.group) {
			return false
		}
		delete(k.owners, epochKey(s.group, s.epoch))
		delete(k.starters, epochKey(s.group, s.epoch))
		return true
	})
	if len(k.starts) == before {
		return
	}
	clear(k.highest)
	for _, s := range k.starts {
		k.highest[s.scope] = max(k.highest[s.scope], s.epoch)
	}
}

// grant is an epoch with its owner.
type grant struct {
	at    groupEpoch
	owner model.Member
}

// noteOrigin records where an assignment first appeared, and reports whether that was in the API server.
func (k *checker) noteOrigin(at groupEpoch, owner model.Member, inAPI bool) bool {
	g := grant{at, owner}
	k.stored[g] = k.stored[g] || inAPI
	if _, seen := k.fromManager[g]; !seen {
		k.fromManager[g] = inAPI
	}
	return k.fromManager[g]
}

// merelyCopied reports whether an assignment in a session's copy is one that a manager made. It was checked when it was written. Like
// a lagging cache, the copy can outlive its erasure by a restore, and does not make it a new assignment. Its start is still checked.
// The same holds for a session's assignment that was replayed and then erased, once its owner's generation has ended.
func (k *checker) merelyCopied(at groupEpoch, owner model.Member) bool {
	g := grant{at, owner}
	forgotten := k.stored[g] && k.erased[g] && k.c.nodes[owner.ID-1].lease.Generation > owner.Generation
	return k.noteOrigin(at, owner, false) || forgotten
}
