package journal

import (
	"cmp"
	"context"
	"maps"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/assignment"
	"github.com/quorate/quorate/pkg/nodeagent/internal/clusterstate"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

const (
	// journalTick is how often time passes for a session, or while one may be needed.
	journalTick = 100 * time.Millisecond
	// journalRetry is when something that has failed, a write or the word in the heartbeats, is tried again.
	journalRetry = 20 * time.Millisecond
	// journalIdle is how long the loop sleeps when nothing happens.
	journalIdle = 10 * time.Second
	// copyRest is how often, at most, the copy of what the API server shows is written while it is reached.
	copyRest = time.Second
)

// problemJournal is the reason of a journal that cannot be written, and of one that could not be read, which has a part of its own.
const (
	problemJournal  = "JournalNotUsable"
	partJournalLost = "JournalLost"
)

// Journal drives the autonomy machine. One goroutine calls Open and then Run; any goroutine may call the other exported methods,
// even before Open.
//
// The machine's messages wait until its state is on disk and the heartbeats announce whether the node uses the journal. No
// assignment is applied while the state is being written.
type Journal struct {
	owners lastOwners
	// informedView is the last view in which this node was up to date with the decisions of all members. It omits
	// members whose own copy is outdated.
	informedView atomic.Pointer[membership.View]
	wakeWeighing chan struct{}

	cfg      Config
	store    *store
	previous *store
	wake     chan struct{}
	requests requestQueue
	// announced is true while the heartbeats carry the machine's current pending flag.
	announced atomic.Bool

	inbox inbox
	loop  loopState
}

// inbox holds what other goroutines have passed in since the last step, under mu.
type inbox struct {
	mu       sync.Mutex
	messages map[model.NodeID]*autonomy.Message
	// shown is set when the API cache has changed, news when this node has.
	shown, news bool
	// wantsShown and wantsNews say whether such a change wakes the loop.
	wantsShown, wantsNews bool
	// load is the state read from the witness, arrived the last one saved there; nil for nothing new.
	load    *load
	arrived *arrival
}

// loopState belongs to the goroutine of Run.
type loopState struct {
	machine *autonomy.Machine
	config  autonomy.Config
	last    *state.Snapshot
	// saved is on disk. unsaved must be on disk before any message is sent or assignment applied.
	saved, unsaved *autonomy.State
	held           map[model.NodeID]*autonomy.Message
	// unkept goes to the witness once all earlier state is on disk. loading is a witness load that has not finished.
	unkept  *autonomy.Keep
	loading *load
	// told is the pending flag that the heartbeats carry; nil while it is unknown.
	told *bool
	// spoken are the resource statuses last reported, by UID.
	spoken   map[string]v1alpha1.ResourceStatus
	reported *autonomy.Report
	// raised are the epoch floors already stored, by group UID.
	raised map[string]model.Epoch
	// reader reads saved.Copy; nil until it is needed.
	reader *apicache.Reader
	// copied is when the API cache was last read.
	copied  time.Duration
	status  *v1alpha1.AgentJournal
	growth  growth
	usedAPI bool
	// notified is the journal's status when AssignmentsChanged was last called for it.
	notified *v1alpha1.AgentJournal
	// reportAt is when this node's changes are next passed to the machine outside a session; 0 if there are none.
	reportAt time.Duration
	replay   replayWatch
	// managerCheckAt is when watchManager may read the groups again.
	managerCheckAt time.Duration
	// selfCheckAt is the same for watchSelf; 0 while this node has no fault.
	selfCheckAt time.Duration
	// writeTime is how long the last successful write of unsaved took.
	writeTime time.Duration
	slowest   slowestWrite
	// relayAt is when relayReport may send again.
	relayAt time.Duration
	// helpful is the last result of whoShouldLeave. That runs again at gainCheckAt, which is 0 without a wait.
	helpful     remedy
	gainCheckAt time.Duration
	// copyOutdated says that the API cache has changed during a session, which does not take such changes into its copy.
	copyOutdated bool
	deletions    deletionSeries
	// sawCluster says that the API cache had the Cluster when it was last read, and keptForLoss that it has vanished since the
	// last copy.
	sawCluster, keptForLoss bool
	// complained is the last logged reason why the heartbeats could not be changed.
	complained string
}

// New returns a journal. It calls nothing in cfg before Open.
func New(cfg Config) *Journal {
	j := &Journal{
		cfg: cfg, wake: make(chan struct{}, 1), inbox: inbox{messages: map[model.NodeID]*autonomy.Message{}},
		wakeWeighing: make(chan struct{}, 1),
		loop: loopState{
			held: map[model.NodeID]*autonomy.Message{}, spoken: map[string]v1alpha1.ResourceStatus{}, raised: map[string]model.Epoch{},
		},
	}
	j.store = &store{disk: cfg.Disk, codec: cmp.Or[Codec](cfg.Codec, FileCodec{}), failed: j.notWritten, succeeded: j.copyWritten}
	j.previous = &store{disk: cfg.PreviousDisk, codec: j.store.codec, failed: j.previousNotKept}
	return j
}

// Announced reports whether the heartbeats correctly announce whether this node uses the journal (J2).
func (j *Journal) Announced() bool { return j.announced.Load() }

// Open reads the journal from disk and creates the machine. Call it once, before Run or Step. It reports whether heartbeats
// must announce that the node uses the journal.
func (j *Journal) Open() (pending bool) {
	state, err := j.store.load()
	if err != nil {
		j.cfg.Log.Error(err, "Failed to read the journal; this node has lost the decisions made without the API server")
		j.cfg.Problems.Set(partJournalLost, []v1alpha1.AgentProblem{{Reason: problemJournal, Object: FileName, Message: err.Error()}})
		j.loop.unsaved = state
	}
	j.loop.saved = state
	j.shareCopy()
	j.loop.config = autonomy.Config{Node: j.cfg.NodeName, Cluster: j.cfg.Cluster, Boot: j.cfg.Boot}
	j.loop.machine = autonomy.New(j.loop.config, state, j.cfg.Clock.Now())
	pending = j.loop.machine.Pending()
	// The node's status may be written before the first step, and must not hide the journal from the manager (J14).
	j.cfg.Gate.Set(&assignment.Source{UseAPI: !pending, Closed: pending, Pending: pending, Status: j.agentStatus()})
	if pending {
		j.cfg.Log.Info("Using the journal from an earlier API server outage", "state", j.loop.machine.String())
	}
	return pending
}

// Inputs returns the changes that the journal depends on.
func (j *Journal) Inputs() clusterstate.Subscription {
	return clusterstate.Subscription{Membership: j.WakeUp, Object: j.ObjectChanged, Host: j.NodeChanged}
}

// WakeUp requests a step. It never blocks.
func (j *Journal) WakeUp() {
	for _, wake := range []chan struct{}{j.wake, j.wakeWeighing} {
		select {
		case wake <- struct{}{}:
		default:
		}
	}
}

// APIChanged notes that an object in the API cache has changed.
func (j *Journal) APIChanged() {
	j.inbox.mu.Lock()
	j.inbox.shown = true
	wake := j.inbox.wantsShown
	j.inbox.mu.Unlock()
	if wake {
		j.WakeUp()
	}
}

// NodeChanged notes that the state of this node or of its resources has changed.
func (j *Journal) NodeChanged() {
	j.inbox.mu.Lock()
	j.inbox.news = true
	wake := j.inbox.wantsNews
	j.inbox.mu.Unlock()
	if wake {
		j.WakeUp()
	}
}

// Receive queues a message from another node. Only the newest from each node is kept, because it includes all earlier ones.
func (j *Journal) Receive(from model.NodeID, m *autonomy.Message) {
	if isRelayed(m) {
		j.cfg.State.Relayed(from, m.Follow.Report.Agent)
		return
	}
	j.inbox.mu.Lock()
	j.inbox.messages[from] = m
	j.inbox.mu.Unlock()
	j.WakeUp()
}

// Run makes a step whenever there is new input or a timeout is due, until ctx ends.
func (j *Journal) Run(ctx context.Context) {
	var weighing sync.WaitGroup
	defer weighing.Wait()
	weighing.Go(func() { j.runWeighing(ctx) })
	for due := j.cfg.Clock.After(0); ; due = j.cfg.Clock.After(j.Step(ctx)) {
		select {
		case <-ctx.Done():
			return
		case <-j.wake:
		case <-due:
		}
	}
}

// Step feeds all new input to the machine and acts on its output. It returns the time until the next step is due. Run calls
// it; a simulation calls it instead of Run.
func (j *Journal) Step(ctx context.Context) time.Duration {
	s := j.cfg.Membership.Snapshot()
	j.configure(s)
	inbox, shown, news := j.take(s)
	load, arrived := j.takeWitness()
	switch pending := j.loop.machine.Pending(); {
	case !pending && (j.mayJoin(s, inbox) || load != nil && (load.unread != "" || load.state != nil && load.state.Pending)):
		// Before it goes by the journal it tells all that it has obeyed until now (J7): from here on it obeys nothing.
		j.cfg.Gate.Close()
		if enforced(ruleFeed) {
			j.readAPI(shown)
			j.reportNode(s, true)
		}
	case pending:
		j.readAPI(shown || s.ReachesAPI && j.loop.machine.Awaits())
		j.reportNode(s, news)
	case j.cfg.Clock.Now()-j.loop.copied >= j.copyPause():
		j.readAPI(shown)
	}
	j.reportLater(s, news)
	j.observe(s)
	j.fromWitness(load, arrived)
	for _, from := range slices.Sorted(maps.Keys(inbox)) {
		j.loop.machine.Receive(j.cfg.Clock.Now(), from, inbox[from])
	}
	j.loop.machine.Tick(j.cfg.Clock.Now())
	j.stepIn(s)
	j.submitRequests()
	j.checkReplay()
	again := j.relayReport(s) // before settle, whose messages replace it in the queue
	again = min(again, j.settle(ctx))
	j.shareCopy()
	j.reportWait(ctx, s)
	return min(again, j.watchManager(ctx, s), j.watchSelf(s))
}

// take takes what has arrived since the last step. Messages wait until a life has begun: before, it is not known what is on this node.
func (j *Journal) take(s *state.Snapshot) (inbox map[model.NodeID]*autonomy.Message, shown, news bool) {
	j.inbox.mu.Lock()
	defer j.inbox.mu.Unlock()
	shown, news, j.inbox.news = j.inbox.shown, j.inbox.news, false
	if !j.cfg.Node.HasBegun(s.Self.Generation) {
		return nil, shown, news
	}
	inbox, j.inbox.messages = j.inbox.messages, map[model.NodeID]*autonomy.Message{}
	return inbox, shown, news
}

// configure takes over what the settings say.
func (j *Journal) configure(s *state.Snapshot) {
	if s.Settings == nil {
		return
	}
	cfg := j.loop.config
	cfg.Self, cfg.Decides, cfg.Many = s.Settings.Self, s.Settings.Autonomy, j.manyFor(s)
	cfg.Unlinked = j.unlinked(s)
	cfg.WriteTime = j.loop.writeTime
	if cfg == j.loop.config {
		return
	}
	if cfg.Decides != j.loop.config.Decides {
		j.cfg.Log.Info("Applied the autonomy setting", "allowed", cfg.Decides)
	}
	j.loop.config = cfg
	j.loop.machine.Configure(cfg)
}

// mayJoin says that the node may go by the journal after this turn: it is asked to, or it may open a session itself.
func (j *Journal) mayJoin(s *state.Snapshot, inbox map[model.NodeID]*autonomy.Message) bool {
	for _, m := range inbox {
		if m.Lead != nil {
			return true
		}
	}
	if !s.Acting || s.View == nil || s.View.ID.Coordinator != s.Self.ID {
		return false
	}
	return s.MembersPending() || j.loop.config.Decides && !s.AnyReachesAPI() || j.loop.machine.Hastens(&s.Status)
}

// readAPI hands in what the API server shows, if there is anything new.
func (j *Journal) readAPI(shown bool) {
	pending := j.loop.machine.Pending()
	if !shown && (pending || !j.loop.copyOutdated) {
		return
	}
	j.loop.copyOutdated = pending
	j.inbox.mu.Lock()
	j.inbox.shown = false
	j.inbox.mu.Unlock()
	o, err := j.cfg.State.ListAPI()
	if err != nil {
		j.cfg.Log.Info("Failed to read the API cache; retrying", "reason", err.Error())
		j.APIChanged()
		return
	}
	j.loop.copied = j.cfg.Clock.Now()
	j.noteCluster(o.Cluster != nil)
	j.loop.machine.Seen(o)
}

// reportNode hands in what is on this node, if it has changed.
func (j *Journal) reportNode(s *state.Snapshot, news bool) {
	last := j.loop.reported
	another := last == nil || last.Agent.Generation != int64(s.Self.Generation)
	if !j.cfg.Node.HasBegun(s.Self.Generation) || !news && !another {
		return
	}
	if !another && last.Serial+uint64(j.loop.machine.Pace()) > uint64(j.cfg.Clock.Now()) && j.loop.machine.Pending() {
		j.inbox.mu.Lock()
		j.inbox.news = true // it is told a little later, with what happens until then
		j.inbox.mu.Unlock()
		return
	}
	r := j.cfg.Node.Report(j.loop.spoken)
	r.Serial = uint64(j.cfg.Clock.Now())
	if last != nil && last.Detect == r.Detect && reflect.DeepEqual(last.Agent, r.Agent) && reflect.DeepEqual(last.Resources, r.Resources) {
		return
	}
	j.loop.reported = r
	j.loop.machine.Report(r)
}

// observe hands in the snapshot. A member that reached the API server until now did so until now: the waiting time counts from here (J1).
func (j *Journal) observe(s *state.Snapshot) {
	if j.loop.last != nil && j.loop.last != s && j.loop.last.AnyReachesAPI() {
		j.loop.machine.Observe(j.cfg.Clock.Now(), &j.loop.last.Status)
	}
	st := s.Status
	if generation, until := j.cfg.Lease.Acting(); st.Acting && generation == st.Self.Generation {
		st.ActingUntil = until
	}
	j.loop.machine.Observe(j.cfg.Clock.Now(), &st)
	j.loop.last = s
}
