package groups

import (
	"encoding/json"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/snapshot"
)

// HandOverChannel is the mesh channel of hand-overs (O49). Another message format needs another name.
const HandOverChannel = "handover"

const (
	// readyTimeout is how long an owner keeps serving for a successor that does not answer. The manager then completes the move.
	readyTimeout = time.Second
	// lostTimeout replaces it for a successor that sends no heartbeats either. The manager then gives the group back.
	lostTimeout = 30 * time.Second
	// readyInterval is how often a successor repeats that it is ready. The former owner answers each repetition once it has stopped.
	readyInterval = 200 * time.Millisecond
)

// handOver identifies one hand-over. The epoch alone would not, because a manager can use it again after a restore.
type handOver struct {
	Namespace string       `json:"namespace"`
	Name      string       `json:"name"`
	UID       string       `json:"uid"`
	Epoch     model.Epoch  `json:"epoch"`
	From      model.Member `json:"from"`
	To        model.Member `json:"to"`
}

func (h handOver) key() kube.Key { return kube.Key{Namespace: h.Namespace, Name: h.Name} }

// handOverOf returns the hand-over that a withdrawal begins, or the zero value.
func handOverOf(g *v1alpha1.ResourceGroup, withdrawal *v1alpha1.Assignment) handOver {
	a := snapshot.Assignment(withdrawal)
	next := a.Successor()
	if next == nil {
		return handOver{}
	}
	return handOver{
		Namespace: g.Namespace, Name: g.Name, UID: g.Identity(), Epoch: a.Epoch,
		From: model.Member{ID: a.Unproven[0].ID, Generation: a.Unproven[0].Generation},
		To:   model.Member{ID: next.ID, Generation: next.Generation},
	}
}

// openHandOver is this node's part in a hand-over.
type openHandOver struct {
	handOver
	began time.Duration
	// online is what the former owner ran when the hand-over began.
	online onlineResources
	// due is when to reconcile the group again; 0 for never.
	due time.Duration
	// stopping is true on the former owner until it has sent the release.
	stopping bool
}

// inbox holds the last message about each group. A message is just a handOver: from the successor it means ready, and from the former
// owner it is the release.
type inbox struct {
	mu       sync.Mutex
	messages map[kube.Key]handOver
}

func (in *inbox) put(h handOver) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.messages == nil {
		in.messages = map[kube.Key]handOver{}
	}
	in.messages[h.key()] = h
}

// has reports whether the other host has sent its message for exactly this hand-over. It drops any other message about the group, so
// that a release cannot wait here for a restore to bring its withdrawal back.
func (in *inbox) has(key kube.Key, h handOver) bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	got, found := in.messages[key]
	if found && (got == h || !enforced(ruleExactRelease)) {
		return true
	}
	delete(in.messages, key)
	return false
}

// ReceiveHandOver takes a message from the other host of a hand-over. It never blocks.
func (rec *Reconciler) ReceiveHandOver(from model.NodeID, _ string, data []byte) {
	var h handOver
	if err := json.Unmarshal(data, &h); err != nil || from != h.From.ID && from != h.To.ID {
		return
	}
	rec.inbox.put(h)
	rec.requeue(false, map[kube.Key]bool{h.key(): true})
	rec.WakeUp()
}

// HandingOver reports whether this node takes part in a hand-over, and so needs the mesh.
func (rec *Reconciler) HandingOver() bool { return rec.handingOver.Load() }

// duringHandOver returns the assignment that this node must apply in place of a, or nil for none yet.
func (rec *Reconciler) duringHandOver(w *apicache.Reader, g *v1alpha1.ResourceGroup, a *v1alpha1.Assignment, s *state.Snapshot) *v1alpha1.Assignment {
	key, h := kube.KeyOf(g), handOverOf(g, a)
	heard := rec.inbox.has(key, h)
	if h.UID == "" || s.Self != h.From && s.Self != h.To {
		delete(rec.loop.handOvers, key)
		return a
	}
	open := rec.loop.handOvers[key]
	if open == nil || open.handOver != h {
		open = &openHandOver{handOver: h, began: rec.cfg.Clock.Now(), online: onlineOn(w, key, a.Unproven[0].Node)}
		rec.loop.handOvers[key] = open
	}
	open.due = 0
	if s.Self == h.From {
		// Each direction has its own connection. The one that carries the release can open later, as after the successor's reboot.
		ready := heard && rec.cfg.Linked()[h.To.ID]
		return rec.asFormerOwner(open, a, s, ready)
	}
	return rec.asSuccessor(open, a, s, heard)
}

// asFormerOwner delays the withdrawal until the successor is ready, and sends the release when the group has stopped.
func (rec *Reconciler) asFormerOwner(h *openHandOver, withdrawal *v1alpha1.Assignment, s *state.Snapshot, ready bool) *v1alpha1.Assignment {
	now, deadline := rec.cfg.Clock.Now(), h.began+readyTimeout
	if peer, _ := s.Peer(h.To.ID); peer.Silent || peer.LastHeard < h.began {
		deadline = min(now+readyTimeout, h.began+lostTimeout)
	}
	serving := rec.loop.running[h.UID] != 0
	if serving && !ready && !h.stopping && now < deadline && enforced(ruleReady) {
		h.due = deadline
		return nil
	}
	h.stopping = !rec.hasReleased(h.handOver)
	if !h.stopping {
		rec.send(h.To.ID, h.handOver)
	}
	return withdrawal
}

// hasReleased reports whether this withdrawal is the last that this node knows of the group, and is carried out. With any higher epoch,
// the withdrawal comes from a restored backup, and a third node may have the group.
func (rec *Reconciler) hasReleased(h handOver) bool {
	return slices.ContainsFunc(rec.cfg.Monitor.Named(h.Namespace, h.Name), func(r monitor.GroupReport) bool {
		newest := r.Floor <= h.Epoch || !enforced(ruleNewestEpoch)
		stopped := r.Running == 0 && r.Released == h.Epoch && newest
		return r.Group.UID == h.UID && r.Generation == h.From.Generation && (stopped || !enforced(ruleStopFirst))
	})
}

// asSuccessor returns the assignment at the reserved epoch once the release has come. Until then the node applies nothing, because
// its first step would be to preempt disks that are still mounted.
func (rec *Reconciler) asSuccessor(h *openHandOver, withdrawal *v1alpha1.Assignment, s *state.Snapshot, released bool) *v1alpha1.Assignment {
	next := withdrawal.Unproven[1]
	reserved := &v1alpha1.Assignment{
		Node: next.Node, NodeID: next.NodeID, Generation: next.Generation, Epoch: next.Epoch,
		ViewID: withdrawal.ViewID, Reason: withdrawal.Reason, Time: withdrawal.Time,
	}
	running := rec.loop.running[h.UID]
	formerLost := s.View != nil && !s.View.HasMember(h.From)
	switch {
	case released || int64(running) == next.Epoch:
		return reserved
	case !enforced(ruleAwaitRelease) || formerLost && !enforced(ruleOnlyRelease):
		return reserved
	case running != 0:
		return withdrawal
	}
	if rec.duringShutdown(h.key(), judge(reserved, s, rec.loop.since.number, false, 0)) == lifecycle.VerdictRun {
		rec.send(h.From.ID, h.handOver)
	}
	// The former owner drops a message that comes before the withdrawal does, so the first repetitions are quick.
	now := rec.cfg.Clock.Now()
	h.due = now + min(max(now-h.began, readyInterval/20), readyInterval)
	return nil
}

func (rec *Reconciler) send(to model.NodeID, h handOver) {
	if data, err := json.Marshal(h); err == nil && rec.cfg.SendHandOver != nil {
		rec.cfg.SendHandOver(to, h.UID, data)
	}
}

// resumeHandOvers adds the groups to dirty whose timers have expired, or whose releases are due.
func (rec *Reconciler) resumeHandOvers(dirty map[kube.Key]bool) {
	now := rec.cfg.Clock.Now()
	for key, h := range rec.loop.handOvers {
		expired := h.due != 0 && h.due <= now
		if expired || h.stopping && rec.hasReleased(h.handOver) {
			h.due = 0
			dirty[key] = true
		}
	}
}

// scheduleHandOvers requests the pass for the next timer.
func (rec *Reconciler) scheduleHandOvers() {
	rec.handingOver.Store(len(rec.loop.handOvers) > 0)
	now := rec.cfg.Clock.Now()
	for _, h := range rec.loop.handOvers {
		if h.due != 0 {
			rec.requeueAfter(max(h.due-now, time.Millisecond))
		}
	}
}

// forgetHandOver drops what is kept for a group that no longer exists.
func (rec *Reconciler) forgetHandOver(key kube.Key) {
	delete(rec.loop.handOvers, key)
	rec.inbox.has(key, handOver{})
}
