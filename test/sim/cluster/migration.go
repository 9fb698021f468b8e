package cluster

import (
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/runstate"
)

// This file stands for the live migrations of package monitor, and for a type that migrates.

// copyRounds is how many rounds the copy of a guest's memory takes, and copyRound how long each is.
const (
	copyRounds = 3
	copyRound  = 60 * time.Millisecond
)

// image is a guest's memory on its target. Like a process with its record, it outlives the agent.
type image struct {
	id   runstate.ImageID
	life model.Generation
	// complete says that all memory has arrived, which the guest had at the end of its run with this number.
	complete bool
	run      int
}

func (a *agent) sendMigration(id model.NodeID, key string, data []byte) {
	to := a.node.c.nodes[id-1]
	if !a.node.linked(to) || a.node.dialing || a.node.migrationsLost {
		return
	}
	a.node.c.sent++
	receiver := to.agent
	deliver := func() { receiver.Groups.ReceiveMigration(a.node.id, key, data) }
	receiver.after(a.node.c.Between(200*time.Microsecond, 3*time.Millisecond), deliver)
}

func (g *group) committed() bool { return !g.desired.Run && !g.image.IsZero() }

func (g *group) received() *image { return g.agent.node.images[g.uid] }

func (g *group) holdsReleasedImage() bool {
	img := g.received()
	return img != nil && img.complete && g.desired.Run && g.image == img.id
}

func (g *group) migrationReport() monitor.Migration {
	switch img := g.received(); {
	case g.holdsReleasedImage():
		return monitor.Migration{Image: img.id, Phase: monitor.MigrationReleased}
	case img != nil && img.complete:
		return monitor.Migration{Image: img.id, Phase: monitor.MigrationReceived}
	case img != nil:
		return monitor.Migration{Image: img.id, Phase: monitor.MigrationReceiving}
	case g.committed() && g.migration.Phase != monitor.MigrationDiscarded:
		return monitor.Migration{Image: g.image, Phase: monitor.MigrationCommitted}
	}
	return g.migration
}

// admitImage returns the image that goes with an assignment.
func (g *group) admitImage(d *monitor.GroupDesired) (runstate.ImageID, error) {
	paused := g.migration.Image == d.Image && g.migration.Phase == monitor.MigrationSent
	switch {
	case d.Run && g.holdsReleasedImage() || !d.Run && g.committed():
		return g.image, nil
	case !d.Run && !d.Image.IsZero() && !paused:
		return d.Image, &lifecycle.RefusedError{Message: "the resource is no longer paused for its migration"}
	}
	return d.Image, nil
}

// followAssignment ends the migrations that a new assignment leaves no place for.
func (g *group) followAssignment(ran bool) {
	if !g.committed() {
		g.abortSend("the group's assignment has changed")
	}
	if (ran || g.desired.Run) && !g.holdsReleasedImage() {
		g.discard("the group was assigned without the release")
	}
	if g.desired.Run && g.migration.Phase == monitor.MigrationDiscarded {
		g.migration.Phase = monitor.MigrationRestarted
		return
	}
	if g.desired.Run && !ran || !g.desired.Run && !g.committed() && g.desired.Epoch > g.migration.Image.Epoch {
		g.migration = monitor.Migration{}
	}
}

func (m monitorOf) Send(uid string, id runstate.ImageID, timeout time.Duration) {
	g := m.groups[uid]
	if g.machine.Busy(id.Resource) {
		return
	}
	g.migration = monitor.Migration{Image: id, Phase: monitor.MigrationSending}
	g.abortAfter(timeout, monitor.MigrationSending, "the memory was not copied in time")
	g.copyMemory(id, m.node.c.nodes[id.To.ID-1].agent, copyRounds)
	g.tell()
}

func (g *group) abortAfter(d time.Duration, phase monitor.MigrationPhase, why string) {
	id := g.migration.Image
	g.agent.after(d, func() {
		if g.migration.Image == id && g.migration.Phase == phase && !g.committed() && !g.closed {
			g.abortSend(why)
			g.tell()
		}
	})
}

// copyMemory sends one round after the other to the agent that was listening at the start, and pauses the guest for the
// last.
func (g *group) copyMemory(id runstate.ImageID, receiver *agent, rounds int) {
	n, c := g.agent.node, g.agent.node.c
	target := c.nodes[id.To.ID-1]
	g.agent.after(copyRound, func() {
		if g.migration.Image != id || g.migration.Phase != monitor.MigrationSending || g.closed {
			return
		}
		c.sent++
		img, guest := target.images[g.uid], n.instances[id.Resource]
		switch {
		case guest == nil || img == nil || img.id != id || target.agent != receiver || !n.linked(target):
			g.abortSend("the stream has broken")
		case rounds > 1 || c.busyGuests:
			g.copyMemory(id, receiver, rounds-1)
		default:
			guest.pausedAt = c.Now()
			run := c.check.guests.runs[id.Resource]
			loading := c.Between(time.Millisecond, 20*time.Millisecond)
			receiver.after(loading, func() { receiver.completeImage(g.uid, img, run) })
			g.migration.Phase = monitor.MigrationSent
			g.abortAfter(monitor.MigrationPauseLimit, monitor.MigrationSent, "the target did not confirm the image")
		}
		g.tell()
	})
}

func (a *agent) completeImage(uid string, img *image, run int) {
	g := a.groups[uid]
	if g == nil || g.received() != img {
		return
	}
	a.node.c.sent++
	img.complete = true
	img.run = run
	a.node.c.check.guests.completed[img.id] = !a.node.rejectsImages
	if a.node.rejectsImages {
		g.discard("the image does not load")
	}
	g.tell()
}

func (m monitorOf) AbortMigration(uid string, id runstate.ImageID, why string) {
	g := m.groups[uid]
	if g.committed() {
		return
	}
	g.abortSend(why)
	if g.migration.Image != id {
		g.migration = monitor.Migration{Image: id, Phase: monitor.MigrationAborted, Failure: why}
	}
	g.tell()
}

func (g *group) abortSend(why string) {
	m := &g.migration
	if m.Phase != monitor.MigrationSending && m.Phase != monitor.MigrationSent {
		return
	}
	g.agent.node.c.Trace("node %d aborts the migration of %s: %s", g.agent.node.id, g.name, why)
	m.Phase = monitor.MigrationAborted
	m.Failure = why
	g.resumeGuest(m.Image.Resource)
}

// resumeGuest lets a paused guest run again as soon as the node may act, unless the group was withdrawn with its image.
func (g *group) resumeGuest(uid string) {
	guest := g.agent.node.instances[uid]
	switch {
	case guest == nil || guest.pausedAt == 0 || g.committed() || g.migration.Phase == monitor.MigrationSent:
	case g.agent.mayAct() != nil:
		g.agent.after(50*time.Millisecond, func() { g.resumeGuest(uid) })
	default:
		guest.pausedAt = 0
		g.agent.node.c.check.guests.runs[uid]++
	}
}

// adoptGuest resumes a guest that the previous agent has paused, or keeps it paused for its stop.
func (g *group) adoptGuest(uid string) {
	if g.committed() && g.image.Resource == uid {
		g.migration = monitor.Migration{Image: g.image, Phase: monitor.MigrationSent}
	}
	g.resumeGuest(uid)
}

func (m monitorOf) Receive(d monitor.GroupDesired, id runstate.ImageID) {
	g := m.groups[d.Group.UID]
	if g == nil {
		g = m.newGroup(d.Group.UID, d.Group.Name, lifecycle.New(m.floors.known[d.Group.UID]))
	}
	if g.received() != nil || g.forgotten || g.desired.Run || !g.machine.Down() {
		return
	}
	n := m.node
	n.c.Trace("node %d receives %s", n.id, g.name)
	n.images[g.uid] = &image{id: id, life: m.facts.Self.Generation}
	if err := m.mayAct(); err != nil {
		g.discard(err.Error())
	}
	g.step()
}

func (m monitorOf) Discard(uid, why string) {
	if g := m.groups[uid]; !g.holdsReleasedImage() {
		g.discard(why)
		g.tell()
	}
}

func (g *group) discard(why string) {
	if img := g.received(); img != nil {
		g.agent.node.c.Trace("node %d discards the image of %s: %s", g.agent.node.id, g.name, why)
		delete(g.agent.node.images, g.uid)
		g.migration = monitor.Migration{Image: img.id, Phase: monitor.MigrationDiscarded, Failure: why}
	}
}

// discardImages destroys the images that match.
func (n *node) discardImages(matches func(uid string, img *image) bool) {
	for _, uid := range slices.Sorted(maps.Keys(n.images)) {
		if matches(uid, n.images[uid]) {
			delete(n.images, uid)
		}
	}
}

// takeImage returns the released image from which the guest starts, or nil if it boots.
func (o *operation) takeImage() *image {
	img := o.g.received()
	if !o.g.holdsReleasedImage() || img.id.Resource != o.spec.UID {
		return nil
	}
	delete(o.node().images, o.g.uid)
	return img
}
