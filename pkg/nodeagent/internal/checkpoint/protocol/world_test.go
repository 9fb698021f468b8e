package protocol

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/quorum"
)

// host is a simulated node. Its files are a string to which the resource appends, so a state includes another if it has that prefix.
type host struct {
	id      model.NodeID
	up      bool
	cluster Cluster
	machine *Machine

	stored Replica
	data   []byte
	full   bool
	files  string
	// volatile hosts keep new saves only in memory.
	volatile bool
	// record and tentative are the vote records on the host's disk.
	record, tentative *quorum.Record

	epoch             model.Epoch
	claiming, running bool
	// unsaved is set while the final save after a stop is overdue.
	unsaved bool
	// adopting is set from a restart of the agent until it acts again.
	adopting bool
}

func (h *host) Store(r Replica, data []byte) error {
	if h.full {
		return errors.New("no space left on device")
	}
	if h.volatile {
		return ErrVolatile
	}
	h.stored = r
	if data != nil {
		h.data = data
	}
	return nil
}

func (h *host) Data() ([]byte, error) { return h.data, nil }

type packet struct {
	from model.NodeID
	Envelope
}

// world stands in for membership and ownership with what they guarantee: views are quorate and numbered in order, an excluded
// node returns in a new generation, and a resource starts only when its former owner has stopped or is excluded. Nodes learn of
// views late, so an excluded owner goes on saving.
type world struct {
	random  *rand.Rand
	now     time.Duration
	hosts   []*host
	network []packet
	dynamic bool
	witness uint64
	// lateSaves delays the final save after a stop.
	lateSaves bool
	// slow hosts store no vote record while their disk is full, answer queries with Stalled then, and adopt late.
	slow bool
	// writers makes claims as strict as those for a replication record; see Hints.
	writers []model.NodeID

	view    model.ViewID
	members map[model.NodeID]model.Generation
	record  *quorum.Record
	epoch   model.Epoch

	// owner started the resource last. safe is the newest content that an owner has called safe.
	owner      *host
	ownerSaved bool
	safe       string
	seededIn   uint64 // the view of the last start that found no save
	changes    int
	starts     int
	violation  string
}

func newWorld(seed uint64, nodes int, dynamic, witness bool) *world {
	w := &world{random: rand.New(rand.NewPCG(seed, 1)), dynamic: dynamic}
	if witness {
		w.witness = 1
	}
	for i := range nodes {
		w.hosts = append(w.hosts, &host{id: model.NodeID(i + 1), files: fmt.Sprint("seed of ", i+1)})
	}
	w.record = &quorum.Record{Number: 1, Voters: ids(w.hosts), Witness: w.witness}
	for _, h := range w.hosts {
		w.boot(h)
	}
	w.view.Number = 1
	w.form(w.hosts...)
	return w
}

func ids(hosts []*host) []model.NodeID {
	var list []model.NodeID
	for _, h := range hosts {
		list = append(list, h.id)
	}
	return list
}

func (w *world) violate(format string, args ...any) {
	if w.violation == "" {
		w.violation = fmt.Sprintf("at %s: ", w.now) + fmt.Sprintf(format, args...)
	}
}

// boot begins a new generation, after a power cut or the loss of quorum.
func (w *world) boot(h *host) {
	if !h.up {
		h.machine = New(h, h.stored)
	}
	h.up, h.claiming, h.running = true, false, false
	h.cluster = Cluster{Self: model.Member{ID: h.id, Generation: h.cluster.Self.Generation + 1}}.After(h.cluster)
	h.machine.Observe(h.cluster)
}

func (w *world) member(h *host) bool { return h.up && w.members[h.id] == h.cluster.Self.Generation }

// form installs a view of these hosts, if they are quorate.
func (w *world) form(hosts ...*host) bool {
	hosts = slices.DeleteFunc(slices.Clone(hosts), func(h *host) bool { return !h.up })
	if len(hosts) == 0 || !w.record.Quorate(func(id model.NodeID) bool { return slices.Contains(ids(hosts), id) }, true) {
		return false
	}
	members := map[model.NodeID]model.Generation{}
	for _, h := range hosts {
		if !w.member(h) {
			w.boot(h)
		}
		members[h.id] = h.cluster.Self.Generation
	}
	w.view, w.members = model.ViewID{Number: w.view.Number + 1, Coordinator: hosts[0].id}, members
	return true
}

func (w *world) memberIDs() []model.NodeID {
	return slices.DeleteFunc(ids(w.hosts), func(id model.NodeID) bool { return w.members[id] == 0 })
}

// learn tells a member of the current view and vote record.
func (w *world) learn(h *host) {
	if !w.member(h) {
		return
	}
	if !w.slow || !h.full || h.record == nil {
		h.record, h.tentative = w.record, nil
	}
	h.cluster = Cluster{
		Self: h.cluster.Self, View: w.view, Members: w.memberIDs(), Nodes: ids(w.hosts),
		Record: h.record, Tentative: h.tentative, DynamicVotes: w.dynamic,
	}.After(h.cluster)
	h.machine.Observe(h.cluster)
	if h.adopting {
		h.adopt()
	}
}

func (h *host) adopt() {
	if h.adopting = false; h.running {
		h.machine.Adopt(h.epoch)
		h.machine.UseLocalFiles()
	}
}

// commitVotes lets the voters follow the view once every member carries it.
func (w *world) commitVotes() {
	lagging := func(h *host) bool {
		return w.members[h.id] != 0 && (!w.member(h) || h.cluster.View != w.view || w.slow && (h.full || h.record != w.record))
	}
	if w.dynamic && w.record.Number < w.view.Number && !slices.Equal(w.record.Voters, w.memberIDs()) && !slices.ContainsFunc(w.hosts, lagging) {
		w.record = &quorum.Record{Number: w.view.Number, Voters: w.memberIDs(), Witness: w.witness}
		for _, id := range w.record.Voters {
			w.hosts[id-1].tentative = w.record
		}
	}
}

// assign moves the resource to a member. Owners in the view stop first, with a final save.
func (w *world) assign(to *host) {
	if !w.member(to) {
		return
	}
	for _, h := range w.hosts {
		if w.member(h) {
			w.stop(h)
		}
	}
	w.epoch++
	w.learn(to)
	to.epoch, to.claiming, to.unsaved = w.epoch, true, false
	to.machine.Claim(w.now, to.epoch)
}

func (w *world) stop(h *host) {
	if h.running {
		h.machine.Stop(h.cluster.View)
	}
	if h.running && w.lateSaves {
		h.unsaved = true
	} else if h.running {
		w.save(h)
	}
	if h.claiming {
		h.machine.Release()
	}
	h.running, h.claiming = false, false
}

func (w *world) save(h *host) {
	if h.machine.Save(w.now, h.files, []byte(h.files)) == nil && h == w.owner {
		w.ownerSaved = true
	}
}

func (w *world) change(h *host) {
	if h.up && h.running {
		w.changes++
		h.files += fmt.Sprint(",", w.changes)
	}
}

// restartAgent replaces the process. The generation and the resource continue.
func (w *world) restartAgent(h *host) {
	if !h.up {
		return
	}
	h.machine, h.cluster.acted, h.claiming = New(h, h.stored), nil, false
	h.machine.Observe(h.cluster)
	if h.adopting = true; !w.slow {
		h.adopt()
	}
}

func (w *world) decide(h *host, accept string) {
	// Only a node with a lease starts resources.
	if !h.claiming || !w.member(h) || h.cluster.View != w.view {
		return
	}
	d := h.machine.Decide(w.now, Hints{EverSaved: w.safe != "", Accept: accept, Writers: w.writers})
	if !d.Ready {
		return
	}
	before := h.files
	if d.Restore {
		h.files = string(h.data)
	}
	if h == w.owner && w.ownerSaved && h.files != before {
		w.violate("node %d restarted in place, and %q replaced its files %q", h.id, h.files, before)
	}
	if h.stored.Head.Version.IsZero() {
		w.seededIn = w.view.Number
	}
	if d.Accepted {
		w.safe = ""
	}
	w.owner, w.ownerSaved, h.claiming, h.running = h, false, false, true
	w.starts++
	h.machine.UseLocalFiles()
	w.save(h)
}

// step lets time pass on all hosts, and checks that the resource never runs without a safe save.
func (w *world) step() {
	w.now += 20 * time.Millisecond
	for _, h := range w.hosts {
		if !h.up {
			continue
		}
		w.decide(h, "")
		h.machine.Tick(w.now)
		for _, e := range h.machine.Outbox() {
			w.network = append(w.network, packet{h.id, e})
		}
		// Safe saves of an excluded node count although its lease has expired (R7). Only a first start relies on that expiry.
		safe := h.machine.Safe() && h.cluster.View.Number >= w.seededIn
		if content := string(h.data); safe && !strings.HasPrefix(w.safe, content) {
			if !strings.HasPrefix(content, w.safe) {
				w.violate("node %d calls %q safe, which lacks the safe save %q", h.id, content, w.safe)
			}
			w.safe = content
		}
	}
	if w.owner != nil && !strings.HasPrefix(w.owner.files, w.safe) {
		w.violate("node %d runs with %q, which lacks the safe save %q", w.owner.id, w.owner.files, w.safe)
	}
}

func (w *world) deliver(p packet) {
	to := w.hosts[p.To-1]
	if !to.up {
		return
	}
	if w.slow && to.full && p.Message.Kind == Query && w.random.IntN(2) == 0 {
		w.network = append(w.network, packet{to.id, Envelope{p.from, Message{Kind: Stalled, View: p.Message.View, Nonce: p.Message.Nonce}}})
		return
	}
	before := to.stored.Head.Version
	_ = to.machine.Receive(w.now, p.from, p.Message) // a full disk is part of the storm
	if after := to.stored.Head.Version; after.Compare(before) < 0 {
		w.violate("node %d replaced save %v with the older %v", to.id, before, after)
	}
}

// settle runs the world without faults.
func (w *world) settle(d time.Duration) {
	for end := w.now + d; w.now < end; w.step() {
		w.commitVotes()
		for _, h := range w.hosts {
			w.learn(h)
			if h.up && h.running {
				w.save(h)
			}
		}
		w.deliverAll(func(packet) bool { return true })
	}
}

// deliverAll delivers the chosen messages that are under way, and drops the others.
func (w *world) deliverAll(chosen func(packet) bool) {
	underWay := w.network
	w.network = nil
	for _, p := range underWay {
		if chosen(p) {
			w.deliver(p)
		}
	}
}
