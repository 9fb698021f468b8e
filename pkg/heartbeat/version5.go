package heartbeat

import (
	"encoding/binary"
	"math"
)

// Version 5: the body of version 4, optionally followed by a digest of the groups that the sender runs (R17).
// Earlier versions leave it out, which is safe: at worst the sender is excluded without need.

func runningFlag(d *Datagram) uint16 {
	if d.Version < 5 || d.Message.Running == 0 {
		return 0
	}
	return flagRunning
}

func appendRunning(b []byte, d *Datagram) []byte {
	if runningFlag(d) == 0 {
		return b
	}
	return binary.AppendUvarint(b, uint64(d.Message.Running))
}

func (r *reader) running(d *Datagram, flags uint16) {
	if flags&flagRunning != 0 {
		d.Message.Running = uint32(r.number(math.MaxUint32))
		r.failed = r.failed || d.Message.Running == 0 // each message has one encoding
	}
}
