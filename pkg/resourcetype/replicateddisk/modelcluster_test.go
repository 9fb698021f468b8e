package replicateddisk

import (
	"context"
	"encoding/json"
	"errors"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/kept"
	"github.com/quorate/quorate/internal/outside/outsidetest"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/replicateddisk/internal/drbd"
)

// This file plays the agents of two hosts, and judges what the real code does to the model.

// world is two hosts and their replication record.
type world struct {
	t    *testing.T
	run  *outsidetest.Run
	spec v1alpha1.ReplicatedDisk
	a, b *host

	// primary is the recorded primary. created is true once a promotion has succeeded.
	primary *host
	created bool

	// mu guards the following fields, and the hosts' models.
	mu     sync.Mutex
	lastID uint64
	// acknowledged counts the application's writes.
	acknowledged int
	// promotionBegan is the start of the latest attempt to promote.
	promotionBegan time.Time
}

type host struct {
	world *world
	name  string
	dir   string
	peer  *host

	// The agent. process is nil while the host is off.
	process *outsidetest.Process
	typ     *Type
	state   resourcetype.InstanceState
	// required and inSync are the host's place in the record.
	promoted, required, inSync bool
	discard                    string
	// lossIsHidden says that only a comparison with the peer shows what the copy lacks.
	lossIsHidden bool

	// The model. volumes is nil without LVM.
	backing backing
	minor   minor
	volumes *volumeGroup
	mounted bool
	writer  writer
	// isolated is true if the scenario has cut the primary off.
	isolated bool
}

// newWorld returns two running hosts with blank devices.
func newWorld(t *testing.T, run *outsidetest.Run, fsType string) *world {
	w := &world{t: t, run: run, lastID: 0x100}
	w.spec = v1alpha1.ReplicatedDisk{Device: modelDevice, Minor: modelMinor, Port: 7789, FSType: fsType}
	dir := outsidetest.TempDir(t)
	w.a = &host{world: w, name: "a", dir: filepath.Join(dir, "a")}
	w.b = &host{world: w, name: "b", dir: filepath.Join(dir, "b")}
	w.a.peer, w.b.peer = w.b, w.a
	for _, h := range w.hosts() {
		w.must(os.MkdirAll(h.stateDir(), 0o700))
		h.startAgent()
	}
	return w
}

// newPair returns a world in which a serves one write, and b is in sync. No fault strikes on the way there.
func newPair(t *testing.T, run *outsidetest.Run, fsType string, volumes *volumeGroup) *world {
	w := newWorld(t, run, fsType)
	w.b.volumes = volumes
	run.Prepare(func() {
		w.round()
		w.a.serve()
		w.a.write()
		w.awaitRedundancy()
	})
	return w
}

func (w *world) hosts() []*host   { return []*host{w.a, w.b} }
func (h *host) runDir() string    { return filepath.Join(h.dir, "run") }
func (h *host) stateDir() string  { return filepath.Join(h.dir, "state") }
func (h *host) mountPath() string { return filepath.Join(h.dir, "mnt") }

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

// locked lets the scenario change or read the model.
func (w *world) locked(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

func (w *world) holds(condition func() bool) (result bool) {
	w.locked(func() { result = condition() })
	return result
}

func (w *world) newID() uint64 {
	w.lastID += 2
	return w.lastID
}

func (w *world) losesAnswerOf(verb string) bool {
	fault, call, _ := w.run.Struck()
	return fault.Effect == outsidetest.LoseAnswer && slices.Contains(call.Args, verb)
}

// answersAreTrue reports whether every call has had its effect and its true answer, however late.
func (w *world) answersAreTrue() bool {
	fault, _, struck := w.run.Struck()
	return !struck || fault.Effect == outsidetest.AnswerLate
}

func (h *host) lacksWrites() bool { return h.backing.writes < h.world.acknowledged }

// checkPromotion allows one exception, which the manual states: a peer that cannot answer for compareLimit counts as
// down, because a hung disk must not prevent a failover. checkOverwrite then protects that peer's copy.
func (w *world) checkPromotion(h *host) {
	if !h.lacksWrites() {
		return
	}
	uncompared := h.lossIsHidden && !w.answersAreTrue() && time.Since(w.promotionBegan) >= compareLimit
	if !uncompared {
		w.t.Errorf("%s is promoted with %d of %d writes", h.name, h.backing.writes, w.acknowledged)
	}
}

func (w *world) checkOverwrite(h *host) {
	if !h.lacksWrites() && h.peer.lacksWrites() {
		w.t.Errorf("the last complete copy is overwritten on %s", h.name)
	}
	if h.volumes == nil || !h.backing.consistent {
		return
	}
	if len(h.volumes.snapshots) == 0 {
		w.t.Errorf("the copy on %s is overwritten without a snapshot", h.name)
	}
	for _, s := range h.volumes.snapshots {
		s.needed = true
	}
}

// checkDetach lets a stop escalate after a failed call, because a stop that fails resets the host.
func (w *world) checkDetach(h *host) {
	if !h.isolated && w.answersAreTrue() {
		w.t.Errorf("%s detaches a healthy device by force", h.name)
	}
}

func (h *host) startAgent() {
	if h.process != nil {
		h.process.Kill()
	}
	h.process, h.typ = h.world.run.Start(h.name, h.answer), New()
}

func (h *host) cutPower() {
	h.process.Kill()
	h.process, h.promoted = nil, false
	h.world.locked(func() {
		h.minor, h.mounted = minor{}, false
		h.world.breakConnection()
	})
	h.world.must(os.RemoveAll(h.runDir()))
}

func (h *host) instance() *resourcetype.Instance {
	spec := h.world.spec
	if spec.FSType != "" {
		spec.MountPath = h.mountPath()
	}
	raw, _ := json.Marshal(map[string]any{"replicatedDisk": spec})
	identity := resourcetype.Identity{Namespace: "demo", Name: "disk", UID: modelUID}
	return &resourcetype.Instance{Resource: identity, NodeName: h.name, Spec: raw, RunDir: h.runDir()}
}

func (h *host) goal() resourcetype.Goal {
	w := h.world
	goal := resourcetype.Goal{
		Promoted: h.promoted, Create: h.promoted && !w.created, MayRewind: true, Discard: h.discard,
		StateDir: h.stateDir(), AgentStateDir: h.dir, Call: h.callPeer,
	}
	if w.primary != nil && w.primary.process != nil {
		goal.Primary = w.primary.name
	}
	for i, p := range w.hosts() {
		goal.Peers = append(goal.Peers, resourcetype.Peer{
			Name: p.name, Address: netip.AddrFrom4([4]byte{127, 0, 0, byte(i + 1)}),
			Up: p.process != nil, Required: h.promoted && p != h && p.required,
		})
	}
	return goal
}

func (h *host) callPeer(caller context.Context, _ string, request []byte) ([]byte, error) {
	p := h.peer
	typ, inst, goal := p.typ, p.instance(), p.goal()
	var answer []byte
	err := outsidetest.ErrCrashed
	served := p.process.Go(func(ctx context.Context) {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		defer context.AfterFunc(caller, cancel)()
		answer, err = typ.Serve(ctx, inst, goal, h.name, request)
	})
	select {
	case <-served:
		return answer, err
	case <-caller.Done():
		return nil, caller.Err()
	}
}

// call runs a method of the type with the agent's time limit, and restarts an agent that has crashed.
func (h *host) call(method func(context.Context, *resourcetype.Instance, resourcetype.Goal) error) (err error) {
	if h.process.Crashed() {
		h.startAgent()
	}
	h.process.Do(func(ctx context.Context) {
		ctx, cancel := context.WithTimeout(ctx, v1alpha1.DefaultPendingTimeout)
		defer cancel()
		err = method(ctx, h.instance(), h.goal())
	})
	synctest.Wait() // the stamp is written in the background
	if h.process.Crashed() {
		h.startAgent()
		return outsidetest.ErrCrashed
	}
	return err
}

// callPlain is call for a method of resourcetype.Type.
func (h *host) callPlain(method func(*Type, context.Context, *resourcetype.Instance) error) error {
	return h.call(func(ctx context.Context, inst *resourcetype.Instance, _ resourcetype.Goal) error {
		return method(h.typ, ctx, inst)
	})
}

// callWithGoal is call for a method of resourcetype.Promotable.
func (h *host) callWithGoal(method func(*Type, context.Context, *resourcetype.Instance, resourcetype.Goal) error) error {
	return h.call(func(ctx context.Context, inst *resourcetype.Instance, goal resourcetype.Goal) error {
		return method(h.typ, ctx, inst, goal)
	})
}

// reconcile also keeps the record, as package roles does.
func (h *host) reconcile() {
	w := h.world
	err := h.call(func(ctx context.Context, inst *resourcetype.Instance, goal resourcetype.Goal) (err error) {
		h.state, err = h.typ.Reconcile(ctx, inst, goal)
		return err
	})
	if err != nil {
		h.state = resourcetype.InstanceState{Reason: v1alpha1.InstanceReasonFailed, Message: err.Error()}
		return
	}
	if fit := h.state.Ready && !h.state.Empty && h.inSync; fit && !h.lossIsHidden && w.holds(h.lacksWrites) {
		w.t.Errorf("%s reports Ready, but lacks an acknowledged write", h.name)
	}
	if h.state.Role != v1alpha1.RolePrimary || !h.promoted {
		return
	}

	p := h.peer
	switch h.state.Replicas[p.name] {
	case resourcetype.ReplicaNear:
		p.required = true
	case resourcetype.ReplicaInSync:
		p.inSync = true
		if w.holds(p.lacksWrites) {
			w.t.Errorf("%s counts as in sync, but lacks an acknowledged write", p.name)
		}
	default:
		p.required, p.inSync = false, false
	}
}

// round lets each running agent reconcile, and then the kernels act.
func (w *world) round() {
	for _, h := range w.hosts() {
		if h.process != nil {
			h.reconcile()
		}
	}
	w.advanceDRBD()
	time.Sleep(time.Second)
}

// retry repeats an attempt until it succeeds. A fault may delay that, but only until the fault ends.
func (w *world) retry(what string, attempt func() bool) {
	w.t.Helper()
	const quickAttempts, attemptsWithFault, attempts = 8, 24, 48
	for n := range attempts {
		if w.t.Failed() {
			w.t.FailNow()
		}
		if attempt() {
			return
		}
		if n >= quickAttempts {
			time.Sleep(5 * time.Second)
		}
		if n == attemptsWithFault {
			w.run.Heal()
		}
	}
	w.t.Fatalf("%s has not come about after the end of the fault\na: %+v\nb: %+v", what, w.a.state, w.b.state)
}

// until runs rounds until a condition of the agents and the model holds.
func (w *world) until(what string, condition func() bool) {
	w.t.Helper()
	w.retry(what, func() bool {
		w.round()
		return w.holds(condition)
	})
}

// awaitRedundancy returns once the replica is in sync, and no instance reports a problem.
func (w *world) awaitRedundancy() {
	w.t.Helper()
	replica := w.primary.peer
	w.until("redundancy", func() bool {
		mirrored := replica.minor.connection == "Connected" && replica.minor.disk == drbd.UpToDate
		return mirrored && replica.inSync && replica.state.Ready && w.a.state.Reason == "" && w.b.state.Reason == ""
	})
}

// tryPromote makes one attempt, in which the record may drop a peer that cannot be reached.
func (h *host) tryPromote() error {
	w := h.world
	former := w.primary
	w.primary, h.promoted = h, true
	h.peer.required = h.peer.inSync

	w.locked(func() { w.promotionBegan = time.Now() })
	err := h.callWithGoal((*Type).Promote)
	if _, unreachable := errors.AsType[*resourcetype.UnreachableError](err); unreachable {
		h.peer.required, h.peer.inSync = false, false
		err = h.callWithGoal((*Type).Promote)
	}

	if err != nil {
		h.endRole()
		w.primary = former
		return err
	}
	h.inSync, w.created = true, true
	return nil
}

// serve promotes the host, and brings the resource online.
func (h *host) serve() {
	w := h.world
	w.t.Helper()
	w.retry("the promotion of "+h.name, func() bool {
		if h.tryPromote() == nil {
			return true
		}
		w.round()
		return false
	})
	w.retry("the mount on "+h.name, func() bool { return h.callPlain((*Type).Online) == nil })
	if w.spec.FSType != "" && !w.holds(func() bool { return h.mounted && h.backing.head }) {
		w.t.Errorf("%s is online without a mounted file system", h.name)
	}
}

// write has the application write once. It waits while the device is frozen.
func (h *host) write() {
	w := h.world
	w.t.Helper()
	w.retry("a write on "+h.name, func() bool {
		written := w.holds(func() bool {
			if !h.change(func(d *data) { d.writes, d.head, d.rest = d.writes+1, true, true }) {
				return false
			}
			w.acknowledged++
			if h.peer.inSync && h.peer.lacksWrites() && h.minor.peerDisk != diskless {
				w.t.Errorf("%s acknowledges a write that its required peer lacks", h.name)
			}
			return true
		})
		if !written {
			w.round()
		}
		return written
	})
}

// stopServing takes the resource offline and demotes it. Like the agent, it uses force if that fails.
func (h *host) stopServing() {
	w := h.world
	err := h.callPlain((*Type).Offline)
	if err == nil && w.holds(func() bool { return h.mounted }) {
		w.t.Errorf("%s is offline, but still mounted", h.name)
	}
	if err != nil || h.callWithGoal((*Type).Demote) != nil {
		h.endRole()
	}
	h.wantDemoted()
}

func (h *host) endRole() {
	h.world.t.Helper()
	h.world.retry("the forced stop of "+h.name, func() bool {
		err := h.callPlain((*Type).Terminate)
		time.Sleep(time.Second)
		return err == nil
	})
	h.wantDemoted()
}

func (h *host) wantDemoted() {
	h.promoted = false
	if h.world.holds(func() bool { return h.minor.primary && h.minor.attached() || h.mounted }) {
		h.world.t.Errorf("the stop on %s has succeeded, but the device still takes writes", h.name)
	}
}

// shutDown stops the instance, and then the host.
func (h *host) shutDown() {
	w := h.world
	w.t.Helper()
	w.retry("the stop of "+h.name, func() bool { return h.callWithGoal((*Type).StopInstance) == nil })
	if w.holds(func() bool { return h.minor.exists }) {
		w.t.Errorf("the instance on %s has stopped, but its device is still in the kernel", h.name)
	}
	h.cutPower()
}

// keptEntries returns what quorate-agent kept would list.
func (h *host) keptEntries() []kept.Entry {
	entries, err := kept.Store{Dir: filepath.Join(h.dir, snapshotRecords, modelUID)}.List()
	if err != nil {
		h.world.t.Error(err)
	}
	return entries
}

// snapshotsAreVerified also requires that each snapshot is listed.
func (h *host) snapshotsAreVerified() bool {
	entries := h.keptEntries()
	for _, s := range h.volumes.snapshots {
		i := slices.IndexFunc(entries, func(e kept.Entry) bool { return e.External != nil && filepath.Base(e.External.Location) == s.name })
		if i < 0 || !entries[i].Expires() {
			return false
		}
	}
	return true
}
