//go:build mutation

package cluster

import (
	"slices"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/reservation"
)

// withAddress is a group whose process depends on an address.
var withAddress = []groupShape{{address: true, uses: true}}

// takeOffline stops the group, and lets every cache and copy learn that.
func (s *stage) takeOffline() {
	s.want(v1alpha1.DesiredOffline)
	s.await("g0 offline", func() bool {
		return s.assignment().Node == "" && len(s.assignment().Unproven) == 0 && s.api.group("g0").Status.State == v1alpha1.GroupOffline
	})
	s.pass(time.Second)
}

// unreportedStart moves a group that its owner has started, while its last report still says that nothing runs (O1).
var unreportedStart = scenario{layout: Layout{nodes: 3, groups: bareProcess}, script: func(s *stage) {
	s.takeOffline()
	s.n(3).writesRefused = true
	s.want(v1alpha1.DesiredOnline)
	s.awaitOnline(s.n(3))
	s.stallWatches(s.n(3))
	s.requestMove(s.n(2))
	s.pass(2 * time.Second)
}}

// ownerLost isolates the owner, whose resources linger while the next owner takes over (O1, O4, O13, S4).
func ownerLost(groups []groupShape) scenario {
	return scenario{layout: Layout{nodes: 3, groups: groups}, script: func(s *stage) {
		s.lose(s.n(3))
		s.awaitOnline(s.n(2))
		s.pass(time.Second)
	}}
}

// twoLeadingManagers has a manager act on a move request that the other one has already carried out (O5).
var twoLeadingManagers = scenario{layout: Layout{nodes: 3, groups: bareProcess}, script: func(s *stage) {
	lagging := s.leader
	twoLeaders(s.Cluster, Fault{For: 5 * time.Second})
	s.pass(time.Second)
	lagging.cache.lag = time.Second
	s.moveTo(s.n(2))
	s.pass(2 * time.Second)
}}

// frozenBeforeStart freezes an agent between its decision to start a process and the start, until another node has the group (O8).
var frozenBeforeStart = scenario{layout: Layout{nodes: 3, groups: bareProcess}, script: func(s *stage) {
	s.takeOffline()
	s.want(v1alpha1.DesiredOnline)
	s.awaitOperation(s.n(3))
	s.pass(50 * time.Microsecond)
	starts := s.n(3).agent.sorted()[0].ops
	s.n(3).host.Freeze()
	s.awaitOnline(s.n(2))
	s.n(3).host.Thaw()
	for _, start := range starts { // it runs before the self-fence, which would cancel it
		start.advance()
	}
	s.pass(time.Second)
}}

// quorumLost isolates the owner. No manager assigns another one, so only the deadline is checked (O3).
var quorumLost = scenario{layout: Layout{nodes: 3, groups: bareProcess}, script: func(s *stage) {
	managersDie(s.Cluster, Fault{For: forGood})
	s.lose(s.n(3))
	s.pass(3 * time.Second)
}}

// agentDies leaves a group without its agent. No manager assigns another owner, so only the deadline is checked (O11).
var agentDies = scenario{layout: Layout{nodes: 3, groups: bareProcess}, script: func(s *stage) {
	managersDie(s.Cluster, Fault{For: forGood})
	s.n(3).host.Crash()
	s.pass(3 * time.Second)
}}

// secondDiskUnreachable moves a group to a node that has just lost the path to one of its two disks (O12).
var secondDiskUnreachable = scenario{layout: Layout{nodes: 3, groups: []groupShape{{disks: 2, uses: true}}}, script: func(s *stage) {
	s.requestMove(s.n(2))
	s.awaitAssigned(s.n(2))
	s.diskList[1].cut[2] = true
	s.pass(2 * time.Second)
}}

// queuedWriteAfterStop releases a write that a fenced host had queued, after the next owner has stopped the group (O15).
var queuedWriteAfterStop = scenario{layout: Layout{nodes: 3, groups: withDisk}, script: func(s *stage) {
	former, mount := s.n(3), s.n(3).runs("g0-disk0")
	s.inject("iohang", former)
	for range 2 { // the first one only collects the unit attention of the preemption
		mount.disk.write(mount)
	}
	s.lose(former)
	s.awaitOnline(s.n(2))
	s.takeOffline()
	former.releaseIO()
	s.pass(time.Second)
}}

// lateWrite has the array complete a write that it accepted from the former owner, after the next owner has mounted the disk (O16).
var lateWrite = scenario{layout: Layout{nodes: 3, groups: withDisk}, script: func(s *stage) {
	mount := s.n(3).runs("g0-disk0")
	held := &diskWrite{inst: mount}
	mount.inFlight++
	mount.disk.accepted = append(mount.disk.accepted, held)
	s.inject("powerout", s.n(3))
	s.awaitOnline(s.n(2))
	mount.disk.land(held)
}}

// newEpochAfterPreemption gives the owner a higher epoch just after another host has preempted and mounted its disk (O17). The
// other rules prevent such a takeover, so the script plays that host itself.
var newEpochAfterPreemption = scenario{layout: Layout{nodes: 3, groups: withDisk}, script: func(s *stage) {
	owner, other := s.n(3), s.n(2)
	mount := owner.runs("g0-disk0")
	change(s.api, ref{"ResourceGroup", "g0"}, func(g *v1alpha1.ResourceGroup) { g.Status.Assignment.Epoch += 2 })
	s.awaitOperation(owner)
	d, between := mount.disk, key(other, mount.epoch+1)
	for _, command := range []reservation.Command{
		{Service: reservation.ServiceRegisterIgnore, ServiceKey: between},
		{Service: reservation.ServicePreemptAbort, Key: between, ServiceKey: key(owner, mount.epoch), Type: reservation.WriteExclusiveRegistrantsOnly},
	} {
		victims, err := d.array.Do(nexus(other.id), command)
		s.must(err)
		d.abort(victims)
	}
	d.newest = &instance{node: other, epoch: mount.epoch + 1, since: s.Now()}
	s.await("the end of the mount, or a new registration", func() bool { return mount.shutDown || d.mayWrite(owner.id) })
	d.write(mount) // a page that was cached before the takeover
	s.pass(time.Second)
}}

// delayedReservation holds an owner's first reservation command back while the group is moved away without its knowledge (O20).
var delayedReservation = scenario{layout: Layout{nodes: 3, groups: withDisk}, script: func(s *stage) {
	delayed := s.n(3)
	s.takeOffline()
	delayed.writesRefused = true
	s.inject("iohang", delayed)
	s.want(v1alpha1.DesiredOnline)
	s.awaitOperation(delayed)
	s.stallWatches(delayed)
	s.requestMove(s.n(2))
	s.pass(time.Second)
	delayed.releaseIO()
	s.pass(time.Second)
}}

// oneLinkDown separates the coordinator from node 3, which node 2 still hears and grants to (R7).
var oneLinkDown = scenario{layout: Layout{nodes: 3, groups: bareProcess}, script: func(s *stage) {
	s.CutOneWay(1, 3, -1)
	s.CutOneWay(3, 1, -1)
	s.pass(4 * time.Second)
}}

// assignedBeforeActing assigns the group to a node that has installed a view but never acts in it. The others give the group to
// another node. The first one then joins in the same generation, with the old assignment in its cache (R10).
var assignedBeforeActing = scenario{layout: Layout{nodes: 5, groups: bareProcess}, script: func(s *stage) {
	late := s.n(5)
	s.takeOffline()
	s.inject("powerout", late)
	s.awaitView(s.nodes[:4]...)
	s.powerOn(late)
	s.await("a view with node 5", func() bool { v := s.n(1).host.Status().View; return v != nil && v.Has(late.id) })
	for id := range model.NodeID(3) {
		s.CutOneWay(id+2, late.id, -1)
	}
	s.await("the manager's knowledge of that view", func() bool {
		return s.leader.cache.node(late.name).Status.Generation == int64(late.host.Status().Self.Generation)
	})
	s.want(v1alpha1.DesiredOnline)
	s.awaitAssigned(late)
	s.stallWatches(late)
	s.inject("isolate", late)
	s.awaitOnline(s.n(4))
	s.Heal()
	s.awaitView(s.nodes...)
	s.pass(time.Second)
}}

// viewBeforeQuorum loses the answers to a new view for a moment, so that its coordinator, the next owner, acts in it late (O4).
var viewBeforeQuorum = scenario{layout: Layout{nodes: 3, groups: bareProcess}, script: func(s *stage) {
	next := s.n(1)
	s.pause(s.n(2))
	s.inject("powerout", s.n(3))
	s.await("a view without node 3", func() bool { return !next.agent.snapshot.View.Has(3) })
	s.CutOneWay(2, 1, -1)
	s.pass(200 * time.Millisecond)
	s.Heal()
	s.await("node 1 acting in it", func() bool { return next.agent.snapshot.Acting })
	acting := next.now()
	s.awaitOnline(next)
	s.require(next.now()-acting >= selfFence, "O4", "the group has started before the self-fence timeout has passed")
}}

// epochOnlyOnDisk restores a backup while all hosts and managers restart, so that only the hosts' state disks know the last epoch (O7).
var epochOnlyOnDisk = scenario{layout: Layout{nodes: 3, groups: bareProcess}, script: func(s *stage) {
	s.api.takeBackup()
	s.inject("powerout", s.n(3))
	s.awaitOnline(s.n(2))
	erased := s.n(2).runs("g0-app").epoch
	restore(s.Cluster, Fault{For: 3 * time.Second})
	managersDie(s.Cluster, Fault{For: 5 * time.Second})
	s.onAllHosts(Fault{For: time.Second}, powerOut)
	s.powerOnLater(s.n(3), time.Second)
	s.await("a new start", func() bool { return s.check.serving("g0") != nil })
	s.require(s.check.serving("g0").runs("g0-app").epoch > erased, "O7", "the group has started at an epoch that was used before the restore")
}}

// recreatedWhileRunning replaces a group without waiting for its finalizer, as a restore can. The new one prefers another node (O11).
var recreatedWhileRunning = scenario{layout: Layout{nodes: 3, groups: bareProcess}, script: func(s *stage) {
	s.n(3).slowStops = true
	s.recreateOn(s.n(2))
}}

// isolatedWithBareProcess isolates a node that may freeze one of its groups, and must stop the other. Its I/O hangs, or the disk
// would reveal the takeover (O22).
var isolatedWithBareProcess = scenario{layout: Layout{nodes: 3, groups: slices.Concat(bareProcess, withDisk)}, freeze: true, script: func(s *stage) {
	s.inject("iohang", s.n(3))
	s.inject("isolate", s.n(3))
	s.awaitOnline(s.n(2))
}}

// reportErased restores a backup that lacks a move, which the manager has seen. The new owner cannot repeat its report (O6).
var reportErased = restoreScenario(func(c *afterRestore) error {
	if err := c.Run(c.Now() + time.Second); err != nil {
		return err
	}
	return restoreCases["O24 a running manager waits for the owner"](c)
})
