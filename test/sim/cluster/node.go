package cluster

import (
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/guardian"
	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/agentsim"
	"github.com/quorate/quorate/pkg/reservation"
	"github.com/quorate/quorate/pkg/runstate"
	"github.com/quorate/quorate/test/sim"
)

// selfFence is selfFence.timeout.
const selfFence = time.Second

// instance is something of a resource in a host's kernel: a process, an address or a mount.
type instance struct {
	node     *node
	group    string // uid
	resource string // uid
	name     string
	of       string // the group's name
	kind     lifecycle.Kind
	epoch    model.Epoch
	life     model.Generation
	disk     *disk
	since    time.Duration
	// shutDown says that a file system takes no more writes, failed that it has met an error.
	shutDown, failed bool
	inFlight         int
	// protected says that a process uses a fenced disk or a guarded address: when its owner is lost it may die a little later.
	protected bool
	// frozen says that a process is in a frozen control group.
	frozen bool
	// withdrawn says that a stop has begun, which a later assignment does not call off.
	withdrawn bool
	// pausedAt is when a guest was paused for its migration; 0 while it runs.
	pausedAt time.Duration
}

// groupRecord is the run state of a group and of its resources, written as one.
type groupRecord struct {
	name      string
	life      model.Generation
	group     lifecycle.SavedGroup
	resources map[string]lifecycle.SavedResource
	image     runstate.ImageID
}

// diskRecord is what the disk type keeps in the run state.
type diskRecord struct {
	epoch  model.Epoch
	result reservation.Result
	online bool
	// advancing says that a change of epoch got no answer, so the disk may carry either key.
	advancing bool
}

// node is a host: what outlives its agent.
type node struct {
	// lastHandOver is the last message of a hand-over that the node has sent.
	lastHandOver []byte

	// older says that the agent is of the previous release; see versions.go.
	older bool
	// lapsedAt is when the agent last found itself without quorum.
	lapsedAt time.Duration
	// writesRefused makes this host's writes to the API server fail.
	writesRefused bool
	// slowStops makes its processes take seconds to stop.
	slowStops bool
	// rejectsImages makes received memory images fail to load. migrationsLost drops its messages about migrations.
	rejectsImages, migrationsLost bool

	c    *Cluster
	id   model.NodeID
	name string
	host *sim.Host
	// boot counts the boots; up says that the power is on, frozen that the whole host stands still.
	boot       int
	up, frozen bool
	thawed     []func()
	// guards says that the kernel silences addresses; addressUntil is until when they are served, by the host's clock.
	guards       bool
	addressUntil time.Duration
	// queuedGrantsUntil is the latest end of a lease that the agent has not been able to publish.
	queuedGrantsUntil time.Duration
	// watchdog says that a device is armed; it fires at resetAt, in true time.
	watchdog bool
	resetAt  time.Duration

	instances map[string]*instance // by resource uid
	images    map[string]*image    // by group uid
	// The run directory: gone after a reboot.
	lease   runstate.Lease
	lock    *runstate.Lock
	records map[string]groupRecord
	disks   map[string]diskRecord
	// The state directory, and the fault of its disk.
	floors      map[string]model.Epoch
	journalFile []byte
	fencingFile []byte
	settings    *agentsim.Settings
	stateDisk   sim.DiskFault

	agent  *agent
	cache  *cache
	uplink uplink
	// apiCut says that the host does not reach the API server.
	apiCut bool
	// meshBlocked says that it has no TCP connection to other agents.
	meshBlocked bool
	// dialing says that other agents have connected to it, but its own connections to them are not open yet.
	dialing bool
	// ioHung says that its disk commands wait in queuedIO.
	ioHung   bool
	queuedIO []func()
	// dieAfterSave kills the agent after the next write of run state, before it acts on it.
	dieAfterSave bool
	guarding     int
}

func (n *node) now() time.Duration { return n.host.Local() }

// wall converts a time of the host's clock.
func (n *node) wall(local time.Duration) time.Time { return n.c.begin.Add(n.host.Truly(local)) }

// renewAddresses renews or ends the kernel's lease of the guarded addresses.
func (n *node) renewAddresses(st *membership.Status) {
	until := time.Duration(0)
	if st.Keeping {
		until = st.KeepingUntil
	}
	if until > n.addressUntil && n.now() >= n.addressUntil {
		n.c.dirty = true
	}
	n.addressUntil = until
}

// powerOn is the beginning of a boot.
func (n *node) powerOn() {
	n.boot++
	n.queuedGrantsUntil = 0
	n.up, n.frozen, n.thawed, n.lock, n.addressUntil = true, false, nil, nil, 0
	n.instances, n.records, n.disks = map[string]*instance{}, map[string]groupRecord{}, map[string]diskRecord{}
	n.images = map[string]*image{}
	n.lease = runstate.Lease{SelfFence: selfFence}
	n.watch()
	if n.watchdog {
		n.feedWatchdog()
		n.runWatchdog(n.boot)
	}
}

// powerOff is the end of everything on the host; writes that the array has accepted remain.
func (n *node) powerOff() {
	if !n.up {
		return
	}
	n.up, n.frozen, n.thawed, n.queuedIO = false, false, nil, nil
	n.instances = map[string]*instance{}
	n.images = map[string]*image{}
	n.c.dirty = true
}

// later runs f on this host, in this boot, when the host does not stand still.
func (n *node) later(d time.Duration, f func()) {
	boot := n.boot
	n.c.After(d, func() {
		switch {
		case n.boot != boot || !n.up:
		case n.frozen:
			n.thawed = append(n.thawed, f)
		default:
			f()
		}
	})
}

// freeze stops the whole host, its clock not.
func (n *node) freeze() {
	n.frozen = true
	n.freezeAgent()
}

// freezeAgent stops the agent's process. Grants for its last heartbeat still arrive, and count when it reads them (R1).
func (n *node) freezeAgent() {
	if n.host.Status().Keeping && !n.host.Frozen() {
		n.queuedGrantsUntil = n.now() + agentsim.MembershipConfig(n.settings).Hold()
	}
	n.host.Freeze()
}

func (n *node) thaw() {
	if !n.frozen {
		return
	}
	n.frozen = false
	n.c.check.late[n.id] = n.c.Now()
	thawed := n.thawed
	n.thawed = nil
	n.host.Thaw()
	for _, f := range thawed {
		n.later(n.c.Between(0, time.Millisecond), f)
	}
	n.c.dirty = true
}

// begin puts something into the kernel.
func (n *node) begin(inst *instance) {
	inst.since = n.c.Now()
	n.instances[inst.resource] = inst
	n.c.Trace("node %d %s of epoch %d begins (life %d)", n.id, inst.name, inst.epoch, inst.life)
	n.c.check.began(inst)
	n.c.dirty = true
	if inst.kind == lifecycle.KindDisk {
		if n := inst.disk.newest; n == nil || n.epoch <= inst.epoch || inst.disk.mayWrite(inst.node.id) {
			inst.disk.newest = inst // one that ends late, on a disk that was taken from its host, is nobody's next owner
		}
		n.writes(inst)
	}
}

// end takes it away.
func (n *node) end(inst *instance, why string) {
	if n.instances[inst.resource] != inst {
		return
	}
	delete(n.instances, inst.resource)
	n.c.Trace("node %d %s of epoch %d ends: %s", n.id, inst.name, inst.epoch, why)
	n.c.check.ended(inst, why)
	n.c.dirty = true
}

// writes is what the application does to a mounted disk.
func (n *node) writes(inst *instance) {
	n.later(n.c.Between(10*time.Millisecond, 150*time.Millisecond), func() {
		if n.instances[inst.resource] != inst || inst.shutDown {
			return
		}
		inst.disk.write(inst)
		n.writes(inst)
	})
}

// serves reports whether somebody could be answered by the address.
func (n *node) serves(inst *instance) bool {
	return n.up && !n.frozen && (!n.guards || !enforced(ruleAddresses) || n.now() < n.addressUntil)
}

// watch is the guardian: it looks at the lease as long as the host is up.
func (n *node) watch() {
	n.guarding++
	turn := n.guarding
	var look func()
	look = func() {
		if turn == n.guarding {
			n.later(max(50*time.Microsecond, n.look()), look)
		}
	}
	n.later(n.c.Between(0, 250*time.Millisecond), look)
}

// look is guardian's: Due decides when it acts.
func (n *node) look() time.Duration {
	const idle = 250 * time.Millisecond
	if !n.lease.Active || !enforced(ruleGuardian) {
		return idle
	}
	if n.lock.Burns(n.lease.Generation) {
		return n.reap(n.lock.Generation)
	}
	if due := guardian.Due(n.lease, n.now(), n.agent != nil); n.now() < due {
		return min(due-n.now(), selfFence/8) // a lease can become shorter
	}
	n.c.Trace("node %d guardian stops everything of life %d", n.id, n.lease.Generation)
	n.lock = &runstate.Lock{Generation: n.lease.Generation}
	if n.agent != nil {
		n.host.Crash()
		n.c.restartLater(n, n.c.Between(100*time.Millisecond, time.Second))
	}
	return n.reap(n.lease.Generation)
}

// reap terminates what is recorded of the lives up to that one, users before what they use.
func (n *node) reap(burnt model.Generation) time.Duration {
	n.discardImages(func(_ string, img *image) bool { return img.life <= burnt })
	var mine []*instance
	for _, inst := range n.instances {
		if inst.life <= burnt {
			mine = append(mine, inst)
		}
	}
	if len(mine) == 0 {
		return 250 * time.Millisecond
	}
	slices.SortFunc(mine, bySafety)
	wait := time.Duration(0)
	for _, inst := range mine {
		wait += n.c.Between(500*time.Microsecond, 20*time.Millisecond)
		n.later(wait, func() { n.destroy(inst, "the guardian") })
	}
	return wait + time.Second/4
}

// bySafety orders users before what they use.
func bySafety(a, b *instance) int {
	order := map[lifecycle.Kind]int{lifecycle.KindProcess: 0, lifecycle.KindAddress: 1, lifecycle.KindDisk: 2}
	if d := order[a.kind] - order[b.kind]; d != 0 {
		return d
	}
	if a.name < b.name {
		return -1
	}
	return 1
}

// destroy ends an instance by force: a file system is shut down at once, and unmounted when what is in flight has come back.
func (n *node) destroy(inst *instance, why string) {
	if n.instances[inst.resource] != inst {
		return
	}
	if inst.kind != lifecycle.KindDisk {
		n.end(inst, why)
		return
	}
	inst.shutDown = true
	if inst.inFlight == 0 {
		n.end(inst, why)
		return
	}
	n.later(2*time.Millisecond, func() { n.destroy(inst, why) })
}

// all are the instances, in a fixed order.
func (n *node) all() []*instance {
	list := make([]*instance, 0, len(n.instances))
	for _, inst := range n.instances {
		list = append(list, inst)
	}
	slices.SortFunc(list, func(a, b *instance) int {
		if a.resource < b.resource {
			return -1
		}
		return 1
	})
	return list
}
