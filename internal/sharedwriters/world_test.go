package sharedwriters

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"math/rand/v2"
	"slices"

	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/reservation"
)

// world runs the real Join and Survey on several hosts, and switches between them before and after each command and message.
// Views are arbitrary during a storm, because S13 does not depend on them. Applications ignore quorum and write until they are stopped.
type world struct {
	rng   *rand.Rand
	disk  *reservation.Fake
	hosts []*host
	calm  bool
	// rejoinsInUse breaks O50: a host registers again while its application runs.
	rejoinsInUse bool

	threads []thread
	yield   func()
	serial  model.Epoch
	// joined are the writers whose applications have started, and omitted those of them that a later list has lacked.
	joined    []reservation.Key
	omitted   map[reservation.Key]bool
	landed    int
	violation string
}

type thread struct {
	host *host
	step func()
	stop func()
}

type host struct {
	reservation.Device
	w    *world
	id   model.NodeID
	view map[model.NodeID]string
	// member is nil while the disk is offline. application is the id of the running application, or 0.
	member      *Member
	application reservation.Key
	// queued are the writes that the target has accepted. aborting are the writers whose writes this host's preempt waits for.
	queued   []reservation.Key
	aborting []reservation.Key
	// delayed are the key and the victim of each preempt that is still on its way.
	delayed    [][2]reservation.Key
	unfinished victimSet

	locked, stalled, mustStop, withdrawn bool
	list                                 []Writer
}

var errEnded = errors.New("the run has ended")

func (w *world) chance(oneIn int) bool { return !w.calm && w.rng.IntN(oneIn) == 0 }

func (w *world) spawn(h *host, round func()) {
	next, stop := iter.Pull(func(yield func(struct{}) bool) {
		defer func() {
			if p := recover(); p != nil && p != any(errEnded) {
				panic(p)
			}
		}()
		var pause func()
		pause = func() {
			if !yield(struct{}{}) {
				panic(errEnded)
			}
			w.yield = pause
		}
		for {
			pause()
			round()
		}
	})
	w.threads = append(w.threads, thread{h, func() { next() }, stop})
}

func (h *host) name() string { return fmt.Sprint("node-", h.id) }

func (h *host) Members() map[model.NodeID]string { return maps.Clone(h.view) }

func (h *host) Ask(_ context.Context, keys []reservation.Key) map[reservation.Key]Answer {
	answers := map[reservation.Key]Answer{}
	for _, k := range keys {
		h.w.yield()
		switch peer := h.w.hosts[k.Node()-1]; {
		case peer.stalled || h.w.chance(20):
		case peer.member == nil || peer.member.Key != k:
			answers[k] = Retired
		default:
			answers[k] = peer.member.Answer()
		}
	}
	h.w.yield()
	return answers
}

func (h *host) ReadStatus(ctx context.Context) (reservation.Status, error) {
	st, err := h.Device.ReadStatus(ctx)
	h.w.yield()
	return st, err
}

// PreemptAbort removes the key at once, and completes when the victim's accepted commands have. The host may get an
// error at any point before that, and the target carries on.
func (h *host) PreemptAbort(ctx context.Context, key, victim reservation.Key) error {
	if h.w.chance(15) {
		h.delayed = append(h.delayed, [2]reservation.Key{key, victim})
		return reservation.ErrPath
	}
	if err := h.beginPreempt(ctx, key, victim); err != nil {
		return err
	}
	if h.w.chance(5) {
		return []error{reservation.ErrAttention, reservation.ErrPath}[h.w.rng.IntN(2)]
	}
	awaited := append([]reservation.Key{victim}, h.w.hosts[victim.Node()-1].aborting...)
	for slices.ContainsFunc(awaited, h.w.isQueued) {
		h.w.yield()
	}
	return nil
}

func (h *host) beginPreempt(ctx context.Context, key, victim reservation.Key) error {
	if err := h.Device.PreemptAbort(ctx, key, victim); err != nil {
		return err
	}
	all := slices.Concat(h.aborting, h.w.hosts[victim.Node()-1].aborting, []reservation.Key{victim})
	h.aborting = slices.DeleteFunc(all, func(k reservation.Key) bool { return !h.w.isQueued(k) })
	return nil
}

// deliver lets a preempt arrive that its sender has given up.
func (h *host) deliver() {
	if len(h.delayed) > 0 && h.w.rng.IntN(5) == 0 {
		command := h.delayed[0]
		h.delayed = h.delayed[1:]
		_ = h.beginPreempt(context.Background(), command[0], command[1])
	}
}

// LUNReset aborts the accepted writes of all hosts.
func (h *host) LUNReset(ctx context.Context) error {
	if err := h.Device.LUNReset(ctx); err != nil {
		return err
	}
	for _, other := range h.w.hosts {
		other.queued = nil
	}
	return nil
}

// victimSet is Unfinished in memory.
type victimSet map[reservation.Key]bool

func (s victimSet) List() ([]reservation.Key, error) { return slices.Sorted(maps.Keys(s)), nil }
func (victimSet) Path(k reservation.Key) string      { return k.String() }

func (s victimSet) Add(k reservation.Key) error {
	s[k] = true
	return nil
}

func (s victimSet) Remove(k reservation.Key) error {
	delete(s, k)
	return nil
}

func (w *world) isQueued(k reservation.Key) bool {
	return slices.Contains(w.hosts[k.Node()-1].queued, k)
}

func (h *host) withDevice(f func(reservation.Device) error) error {
	for h.locked {
		h.w.yield()
	}
	h.locked = true
	defer func() { h.locked = false }()
	return f(h)
}

func leased() error { return nil }

// lifecycle starts, checks and stops the disk and its application.
func (h *host) lifecycle() {
	w, ctx := h.w, context.Background()
	switch {
	case h.member != nil:
		err := h.withDevice(func(dev reservation.Device) error { return reservation.VerifyWriter(ctx, dev, h.member.Key, leased) })
		if errors.Is(err, reservation.ErrLost) || h.mustStop || h.withdrawn {
			h.member, h.mustStop = nil, false
		}
	case h.application != 0 && !w.rejoinsInUse:
		if len(h.queued) == 0 { // a process exits only after its I/O
			h.application = 0
		}
	case !h.withdrawn:
		w.serial++
		key, _ := reservation.NewKey(1, h.id, w.serial)
		h.member = &Member{Key: key, Cluster: h, WithDevice: h.withDevice, MayAct: leased, Preempted: func(reservation.Key) {}}
		h.member.Unfinished = h.unfinished
		if h.withDevice(func(dev reservation.Device) error { return reservation.Join(ctx, dev, key, leased) }) != nil {
			h.member = nil
		} else if h.application == 0 {
			h.application, w.joined = key, append(w.joined, key)
		}
	}
}

func (h *host) survey() {
	if h.member == nil || h.application == 0 {
		return
	}
	known := slices.Clone(h.w.joined)
	list, err := h.member.Survey(context.Background())
	if err != nil {
		return
	}
	h.list = list
	for _, k := range known {
		if !slices.ContainsFunc(list, func(w Writer) bool { return w.ID == k }) {
			h.w.omitted[k] = true
		}
	}
}

// io lets the application send a write, or the target complete one.
func (h *host) io() {
	w := h.w
	if len(h.queued) == 0 {
		if h.application != 0 && !h.stalled && w.disk.MayWrite(h.name()) {
			h.queued = append(h.queued, h.application)
		}
		return
	}
	if w.omitted[h.queued[0]] && w.violation == "" {
		w.violation = fmt.Sprintf("S13: a write of %s landed after a list had omitted it", h.queued[0])
	}
	h.queued = h.queued[1:]
	w.landed++
}

func (w *world) anyHost() *host { return w.hosts[w.rng.IntN(len(w.hosts))] }

func (w *world) fault() {
	switch h := w.anyHost(); w.rng.IntN(6) {
	case 0:
		h.stalled = !h.stalled
	case 1:
		h.mustStop = true
	case 2:
		h.withdrawn = !h.withdrawn
	case 3:
		delete(h.view, w.anyHost().id)
	default:
		w.agreeOnView()
	}
}

func (w *world) agreeOnView() {
	for _, h := range w.hosts {
		if h.stalled {
			continue
		}
		h.view = map[model.NodeID]string{}
		for _, other := range w.hosts {
			if !other.stalled {
				h.view[other.id] = other.name()
			}
		}
	}
}

func (w *world) run(steps int) {
	for range steps {
		if w.chance(200) {
			w.fault()
		}
		if w.rng.IntN(30) == 0 {
			w.anyHost().io()
		}
		if t := w.threads[w.rng.IntN(len(w.threads))]; !t.host.stalled {
			t.step()
		}
	}
}

// storm runs random faults. Stalled and withdrawn hosts stay so, and the others must then list exactly each other.
func storm(seed uint64, rejoinsInUse bool) *world {
	w := &world{rng: rand.New(rand.NewPCG(seed, 0)), disk: reservation.NewFake(), omitted: map[reservation.Key]bool{}, rejoinsInUse: rejoinsInUse}
	w.disk.Before = func(string, reservation.Service) error {
		w.yield()
		if w.chance(30) {
			return []error{reservation.ErrAttention, reservation.ErrPath}[w.rng.IntN(2)]
		}
		return nil
	}
	for id := range model.NodeID(2 + w.rng.IntN(4)) {
		h := &host{w: w, id: id + 1, unfinished: victimSet{}}
		h.Device = w.disk.Host(h.name())
		w.hosts = append(w.hosts, h)
		for _, round := range []func(){h.lifecycle, h.survey, h.survey, h.deliver} {
			w.spawn(h, round)
		}
	}
	w.agreeOnView()
	w.run(4000)
	w.calm = true
	w.agreeOnView()
	w.run(6000)
	for _, t := range w.threads {
		t.stop()
	}
	w.checkSettled()
	return w
}

func (w *world) checkSettled() {
	members := slices.DeleteFunc(slices.Clone(w.hosts), func(h *host) bool { return h.stalled || h.withdrawn })
	var want []Writer
	for _, h := range members {
		want = append(want, Writer{ID: h.application, Node: h.name()})
	}
	for _, h := range members {
		if !slices.Equal(h.list, want) && w.violation == "" {
			w.violation = fmt.Sprintf("L1: %s lists %v, want %v", h.name(), h.list, want)
		}
	}
}
