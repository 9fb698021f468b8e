package cluster

import (
	"encoding/binary"
	"errors"
	"io/fs"
	"maps"
	"time"

	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/agentsim"
	"github.com/quorate/quorate/test/sim"
)

var errDiskFull = errors.New("no space left on device")

// setStateDisk changes how the host's state disk behaves, for the membership state, the journal and the epochs alike.
func (n *node) setStateDisk(fault sim.DiskFault) {
	if n.stateDisk != fault {
		n.stateDisk = fault
		n.host.SetDisk(fault)
	}
}

// writeTime is how long a durable write takes.
func (n *node) writeTime() time.Duration {
	return n.stateDisk.Delay + n.c.Between(200*time.Microsecond, 5*time.Millisecond)
}

// floorStore stands for the epochs of package runstate. A raised epoch counts at once, and is written in the background: a crash
// before that loses it.
type floorStore struct {
	agent *agent
	known map[string]model.Epoch
	// flushing is true from a raise until its write has succeeded, and dirty until its write has begun.
	flushing, dirty bool
	// failed says that the last write failed. refused are the groups whose epochs rose since.
	failed  bool
	refused map[string]bool
}

// RaiseFloor implements journal.Epochs.
func (s *floorStore) RaiseFloor(uid string, epoch model.Epoch) error {
	if s.known[uid] < epoch {
		s.known[uid], s.dirty = epoch, true
		s.refused[uid] = s.failed
		if !s.flushing {
			s.flushing = true
			s.agent.after(2*time.Millisecond, s.flush)
		}
	}
	if s.refused[uid] {
		return errDiskFull
	}
	return nil
}

func (s *floorStore) flush() {
	n, written := s.agent.node, maps.Clone(s.known)
	s.dirty = false
	s.agent.after(n.writeTime(), func() {
		if s.failed = n.stateDisk.Fails; s.failed || n.stateDisk.Hangs {
			s.agent.after(time.Second, s.flush)
			return
		}
		n.floors = written
		clear(s.refused)
		if s.flushing = s.dirty; s.dirty {
			s.flush()
		}
	})
}

// journalCodec puts a reference into the journal's file instead of compressed JSON, which would take most of a run's time. Every
// fourth state passes through the real encoding when it is read back.
type journalCodec struct{ states []*autonomy.State }

func (c *journalCodec) Encode(s *autonomy.State) ([]byte, error) {
	c.states = append(c.states, s)
	return binary.BigEndian.AppendUint32(nil, uint32(len(c.states)-1)), nil
}

func (c *journalCodec) Decode(raw []byte) (*autonomy.State, error) {
	if binary.BigEndian.Uint32(raw)%4 != 0 {
		return c.state(raw), nil
	}
	encoded, err := agentsim.FileCodec{}.Encode(c.state(raw))
	if err != nil {
		return nil, err
	}
	return agentsim.FileCodec{}.Decode(encoded)
}

// state returns what a file refers to; nil for no file.
func (c *journalCodec) state(raw []byte) *autonomy.State {
	if raw == nil {
		return nil
	}
	return c.states[binary.BigEndian.Uint32(raw)]
}

// kept returns the journal on the host's disk, or nil.
func (n *node) kept() *autonomy.State { return n.c.journals.state(n.journalFile) }

// journalDisk implements journal.Disk.
type journalDisk struct {
	agent *agent
	// writing is true while the journal's loop waits for a write.
	writing bool
	// stuck is true while a write that has timed out makes the next ones fail at once.
	stuck bool
}

func (*journalDisk) Path() string          { return "journal" }
func (*journalDisk) KeepCopy(string) error { return nil }

func (d *journalDisk) Read() ([]byte, error) {
	if d.agent.node.journalFile == nil {
		return nil, fs.ErrNotExist
	}
	return d.agent.node.journalFile, nil
}

// unwrittenDisk is the copy from before deletions. Only an operator reads it, so the simulation skips its writes.
type unwrittenDisk struct{ *journalDisk }

func (unwrittenDisk) Background(func()) {}

// Write takes effect in the middle of its time, so that a crash may come before or after that. Background has already waited.
func (d *journalDisk) Write(raw []byte) error {
	a, n := d.agent, d.agent.node
	if a.current != nil {
		half := n.writeTime() / 2
		d.writing = true
		a.pause(half)
		a.waitUntil(n.now()+agentsim.WriteTimeout, func() bool { return !n.stateDisk.Hangs || d.stuck })
		d.stuck = n.stateDisk.Hangs
		defer func() {
			a.pause(half)
			d.writing = false
		}()
	}
	if n.stateDisk.Fails || n.stateDisk.Hangs {
		return errDiskFull
	}
	n.c.check.committed(n, n.kept(), n.c.journals.state(raw))
	n.journalFile = raw
	return nil
}

func (d *journalDisk) Background(write func()) {
	d.agent.after(d.agent.node.writeTime(), func() {
		if d.writing { // the journal's store is locked
			d.Background(write)
			return
		}
		write()
	})
}
