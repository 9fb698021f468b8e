package member

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"

	"github.com/quorate/quorate/internal/fileformat"
	"github.com/quorate/quorate/internal/logging"
	"github.com/quorate/quorate/pkg/heartbeat"
	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// Config configures a Loop.
type Config struct {
	Log logr.Logger
	// Now returns the time since boot.
	Now    func() time.Duration
	Files  *state.Files
	BootID string
	Lease  *Lease
	// Invalidated reports whether the guardian has begun to stop a generation (O11).
	Invalidated func(model.Generation) bool
	// OnChange is called on the loop when the snapshot has changed in a way that matters to other components. It must not block.
	OnChange func()
	// Linked reports for each peer whether the TCP connections work. It may be nil, and must not block.
	Linked func() map[model.NodeID]bool
}

// Loop owns the membership machine and the heartbeats. Its work between two datagrams is bounded: it writes to the run directory
// itself, and leaves the state directory to another goroutine.
type Loop struct {
	cfg       Config
	transport *heartbeat.Transport
	commands  chan func()
	current   atomic.Pointer[state.Snapshot]
	// ended is closed when the loop has ended.
	ended chan struct{}
	// writeErr is the outcome of the last durable write.
	writeErr atomic.Pointer[error]
	waits    newWaits

	// The rest belongs to the loop.
	// hear is receive, as a value that is made once.
	hear     func(time.Duration, *membership.Message)
	machine  *membership.Machine
	witness  *witnesses
	settings *state.Settings
	// written delivers the outcome of the pending write; nil when there is none.
	written chan error
	trouble string
	// reachesAPI is nil until it is known; a resumed agent keeps what it said until then.
	reachesAPI *bool
	// pending is what heartbeats say of the journal; nil until it is known. said is what each peer last said of its own, and in which view.
	pending   *bool
	said      map[model.NodeID]journalWord
	installed time.Time
	detect    time.Duration
	lastKey   changeKey
	// shown is when the snapshot was last published, news that something was heard since.
	shown time.Duration
	news  bool
}

// New returns a loop without a membership machine. Start or Begin creates one.
func New(cfg Config) *Loop {
	l := &Loop{
		cfg: cfg, transport: heartbeat.NewTransport(cfg.Now, cfg.Log.WithName("heartbeat")),
		commands: make(chan func(), 16), ended: make(chan struct{}), witness: newWitnesses(cfg.Log.WithName("witness")),
	}
	l.hear, l.said = l.receive, map[model.NodeID]journalWord{}
	l.current.Store(&state.Snapshot{})
	return l
}

// Snapshot returns the last published membership state. It is never nil, and empty before the node has enrolled.
func (l *Loop) Snapshot() *state.Snapshot { return l.current.Load() }

// Start creates the membership machine from the settings and the stored state. Call it before Run; afterwards use Begin.
// seed is used on a host without stored state. Start reports whether it resumed the previous agent's generation, which it
// never does if the guardian has invalidated that generation (O11).
func (l *Loop) Start(s *state.Settings, seed membership.Persistent) (bool, error) {
	persistent, err := l.cfg.Files.LoadPersistent()
	if errors.Is(err, fileformat.ErrNewer) {
		return false, err
	}
	if err != nil {
		// A state directory that has lost its content must not be taken for that of a new node: its promises are unknown.
		return false, fmt.Errorf("%w; if the file is beyond repair, delete it and keep the other files: "+
			"the node then rejoins without a vote once it reaches the API server; never restore the file from a backup", err)
	}
	if persistent == nil && seed.Incarnation+uint64(seed.Generation) > 0 {
		persistent = &seed
	}
	resumed, err := l.cfg.Files.LoadVolatile(l.cfg.BootID)
	if errors.Is(err, fileformat.ErrNewer) {
		return false, err
	}
	if err != nil {
		l.cfg.Log.Error(err, "Failed to read this boot's membership state; starting as after a reboot")
		resumed = nil
	}
	if resumed != nil && l.cfg.Invalidated(resumed.Generation) {
		l.cfg.Log.Info("The guardian has stopped this generation's resources; starting a new generation", "generation", resumed.Generation)
		resumed = nil
	}
	if err := l.configure(s, persistent, resumed); err != nil {
		return false, err
	}
	l.cfg.Log.Info("Membership started", "node", s.Self, "incarnation", l.machine.Status(l.cfg.Now()).Incarnation,
		"generation", l.machine.Status(l.cfg.Now()).Self.Generation, "resumed", resumed != nil,
		"leaseLeft", (l.cfg.Lease.KeepingUntil() - l.cfg.Now()).String())
	return resumed != nil, nil
}

func (l *Loop) configure(s *state.Settings, persistent *membership.Persistent, resumed *membership.Volatile) error {
	transport, err := state.TransportConfig(s)
	if err != nil {
		return err
	}
	if l.machine == nil {
		if l.machine, err = membership.NewAsync(state.MembershipConfig(s), persistent, resumed, l.cfg.Now()); err != nil {
			return err
		}
	} else if err := l.machine.SetConfig(state.MembershipConfig(s), l.cfg.Now()); err != nil {
		return err
	}
	if l.reachesAPI != nil {
		l.machine.SetReachesAPI(*l.reachesAPI, l.cfg.Now())
	}
	if l.pending != nil {
		l.machine.SetPending(*l.pending, l.cfg.Now())
	}
	l.settings = s
	l.cfg.Lease.setSelfFence(s.SelfFence)
	if err := l.witness.configure(s); err != nil {
		return err
	}
	return l.transport.Configure(transport)
}

// Run runs the loop until ctx ends. The node's promises stay valid, so that the next agent can resume.
func (l *Loop) Run(ctx context.Context) {
	defer l.transport.Close()
	defer close(l.ended)
	defer l.witness.close()
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			l.awaitWrite()
			return
		case err := <-l.written:
			l.persisted(err)
		case <-l.transport.Readable():
		case <-timer.C:
		case command := <-l.commands:
			command()
			l.shown = 0
		}
		timer.Reset(l.Step())
	}
}

// Step receives all pending datagrams, advances the timers and acts on the result. It returns how long to sleep. Only Run
// may call it once Run has started.
func (l *Loop) Step() time.Duration {
	if l.machine == nil {
		l.publish()
		return state.SnapshotInterval
	}
	l.transport.Drain(l.hear)
	l.transport.Maintain()
	l.passWaits()
	l.machine.Tick(l.cfg.Now())
	l.flush()
	now := l.cfg.Now()
	next := min(state.SnapshotInterval, l.machine.NextDeadline(now)-now)
	if wait := l.show(now); wait > 0 && wait < next {
		if len(l.settings.Nodes) > fewNodes {
			return wait
		}
		l.publish()
	}
	return max(0, next)
}

// journalWord is a peer's announcement of whether it uses its journal, and the view in which it made it.
type journalWord struct {
	view    model.ViewID
	pending bool
}

func (l *Loop) receive(now time.Duration, m *membership.Message) {
	l.news = true
	word := journalWord{pending: m.Pending}
	if m.View != nil {
		word.view = m.View.ID
	}
	if l.said[m.From] != word {
		l.said[m.From], l.shown = word, 0 // somebody may wait for it (J2)
	}
	err := l.machine.Hear(now, m) // step calls Tick when all is heard
	if err != nil && !errors.Is(err, membership.ErrOldSequence) {
		l.cfg.Log.V(1).Info("Rejected a heartbeat", "node", m.From, "reason", err.Error())
	}
}

// flush does what the machine wants, in the order that makes its promises hold over a crash: run directory, network, events.
func (l *Loop) flush() {
	ready := l.machine.Ready()
	if ready.Persist != nil || len(ready.Messages)+len(ready.Events) > 0 {
		l.shown = 0 // what the others look at may have changed
	}
	err := l.write(ready.Volatile)
	if slices.ContainsFunc(ready.Events, func(e membership.Event) bool { _, lost := e.(membership.QuorumLost); return lost }) {
		// Only stops follow from this, and they must not wait for a disk.
		l.cfg.Lease.setStopping()
		l.publish()
	}
	if ready.Persist != nil {
		l.persist(ready.Persist)
	}
	if err != nil {
		l.fail(err)
		l.events(ready.Events)
		l.refuse(ready.Witness, err)
		return
	}
	if ready.Volatile != nil {
		l.trouble = ""
	}
	for i := range ready.Messages {
		if err := l.transport.Send(&ready.Messages[i]); err != nil {
			l.fail(err)
		}
	}
	l.arbitrate(ready.Witness)
	l.events(ready.Events)
}

// write saves what the next agent of this boot must find, before anything is sent.
func (l *Loop) write(volatile *membership.Volatile) error {
	if volatile == nil {
		return nil
	}
	return l.cfg.Files.SaveVolatile(l.cfg.BootID, volatile)
}

// arbitrate begins an operation on the witness. Its outcome comes back as a command.
func (l *Loop) arbitrate(op *membership.WitnessOp) {
	if op == nil {
		return
	}
	limit := max(leastWitnessTime, witnessLooks*state.MembershipConfig(l.settings).WitnessInterval(op.Witness))
	l.witness.begin(context.Background(), *op, limit, l.answer)
}

// witnessLooks is the time that an operation on the witness may take, in intervals: after it nothing of it counts any more.
// leastWitnessTime is for clusters with short intervals, whose witness may be a file server.
const (
	witnessLooks     = 3
	leastWitnessTime = 500 * time.Millisecond
)

func (l *Loop) answer(r membership.WitnessResult) {
	select {
	case l.commands <- func() {
		if l.machine != nil {
			l.machine.WitnessDone(l.cfg.Now(), r)
		}
	}:
	case <-l.ended:
	}
}

// refuse answers an operation that may not begin, since what has to be written first is not.
func (l *Loop) refuse(op *membership.WitnessOp, err error) {
	if op != nil {
		l.machine.WitnessDone(l.cfg.Now(), membership.WitnessResult{Serial: op.Serial, Err: err.Error()})
	}
}

// fail keeps the node silent: its peers go on without it, which is safe.
func (l *Loop) fail(err error) {
	if l.trouble != err.Error() {
		l.cfg.Log.Error(err, "Failed to send heartbeats")
	}
	l.trouble = err.Error()
}

func (l *Loop) events(events []membership.Event) {
	for _, event := range events {
		switch e := event.(type) {
		case membership.ViewInstalled:
			l.installed, l.detect = time.Now(), 0
			for _, lost := range e.Lost {
				l.detect = max(l.detect, lost.Silent)
			}
			l.cfg.Log.Info("View installed", "view", e.View.ID.String(), "members", e.View.Members, "lost", e.Lost, "joined", e.Joined,
				logging.WarningKey, len(e.Lost) > 0)
		case membership.QuorumGained:
			l.cfg.Log.Info("Quorum gained", "view", e.View.ID.String())
		case membership.Suspended:
			logging.Warn(l.cfg.Log, "Quorum lost during the challenge for the witness; dropping the traffic of virtual IPs and delaying the stop",
				"view", e.View.ID.String(), "until", (e.Until - e.At).String())
		case membership.BlackoutBegan:
			logging.Warn(l.cfg.Log, "Quorum lost; dropping the traffic of virtual IPs and freezing or stopping all groups",
				"view", e.View.ID.String(), "timeout", (e.Until - e.At).String())
		case membership.BlackoutEnded:
			l.cfg.Log.Info("Quorum returned before any node took over; resuming all groups", "after", e.Lasted.String())
		case membership.QuorumLost:
			l.cfg.Lease.setStopping()
			logging.Warn(l.cfg.Log, "Quorum lost; stopping all resources on this node", "burntGeneration", e.Burnt, "generation", e.Generation)
		case membership.RecordCommitted:
			l.cfg.Log.Info("Vote record committed", "record", e.Record.String())
		case membership.Left:
			l.cfg.Log.Info("The node has left the cluster")
		}
	}
}

// showAfter is how long the news of datagrams that change nothing wait to be shown: with 64 nodes there are hundreds a second.
const showAfter = 50 * time.Millisecond

// fewNodes is the size of cluster up to which a snapshot costs less than waking up for it later.
const fewNodes = 8

// show renews the lease after a step, and publishes the snapshot if the step did something, or some time after something was heard.
// It returns how long that may still wait; 0 when nothing does.
func (l *Loop) show(now time.Duration) time.Duration {
	if l.shown == 0 || now-l.shown >= state.SnapshotInterval || l.news && now-l.shown >= showAfter {
		l.publish()
		return 0
	}
	before := l.current.Load()
	s := membership.Status{Self: before.Self}
	s.ActingUntil, s.KeepingUntil = l.machine.Leases(now)
	s.Acting, s.Keeping = s.ActingUntil != 0, s.KeepingUntil != 0
	if s.Acting != before.Acting || s.Keeping != before.Keeping {
		l.publish()
		return 0
	}
	l.cfg.Lease.renew(&s)
	if l.news {
		return l.shown + showAfter - now
	}
	return 0
}

// publish renews the lease and shows the snapshot to the others.
func (l *Loop) publish() {
	s := &state.Snapshot{Settings: l.settings, Trouble: l.trouble}
	if l.machine != nil {
		now := l.cfg.Now()
		s.Status = l.machine.Status(now)
		l.cfg.Lease.renew(&s.Status)
		s.Links, s.Listening, s.Speech = l.transport.Links(), l.transport.Listening(), l.transport.Peers()
		s.Keys = l.transport.KeyIDs()
		s.Heartbeat = l.transport.Stats()
		s.Installed, s.Detect = l.installed, l.detect
		if s.View != nil && l.installed.IsZero() { // resumed: the clock at the installation is computed back
			l.installed = time.Now().Add(s.ViewSince - now)
			s.Installed = l.installed
		}
	}
	l.shown, l.news = l.cfg.Now(), false
	if before := l.current.Swap(s); s.Excluded && !before.Excluded {
		logging.Warn(l.cfg.Log, "This node blocked the other members and has left the cluster; check its state disk, TCP connections and API access")
	}
	if k := keyOf(s); !k.equal(l.lastKey) {
		l.lastKey = k
		l.cfg.OnChange()
	}
}
