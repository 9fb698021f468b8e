package replicateddisk

import (
	"cmp"
	"fmt"
	"maps"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/resourcetype/replicateddisk/internal/blocks"
)

// settleTime is longer than DRBD lets a write stay in flight before it drops the connection.
const settleTime = 20 * time.Second

// verification is the progress of the latest comparison of all blocks, and the result of the last complete one.
type verification struct {
	// Started and Finished are Unix times. Finished is 0 while the comparison runs.
	Started  int64 `json:"started,omitempty"`
	Finished int64 `json:"finished,omitempty"`
	// Next is the offset of the first byte that has not been compared.
	Next  int64       `json:"next,omitempty"`
	Found differences `json:"found,omitzero"`
	// Earlier stands until the running comparison has finished.
	Earlier differences `json:"earlier,omitzero"`
	// Required is true if the comparison runs whatever the spec says.
	Required bool `json:"required,omitempty"`
}

type differences struct {
	Blocks int64 `json:"blocks"`
	// First is the offset of the first such block.
	First int64 `json:"first"`
}

func (v verification) running() bool { return v.Started != 0 && v.Finished == 0 }

// schedule starts a comparison that the spec asks for.
func (v verification) schedule(spec *v1alpha1.ReplicatedDisk, now time.Time) verification {
	requested := spec.VerifyAt != nil && v.Started < spec.VerifyAt.Unix() && !now.Before(spec.VerifyAt.Time)
	periodic := spec.VerifyInterval != nil && now.Sub(time.Unix(v.Started, 0)) >= spec.VerifyInterval.Duration
	if v.running() || !requested && !periodic {
		return v
	}
	return verification{Started: now.Unix(), Earlier: v.Found}
}

// require starts a comparison unless the latest one began after a Unix time, which may be 0.
func (v verification) require(after int64, now time.Time) verification {
	due := after != 0 && v.Started <= after && now.Unix() > after
	if !due {
		return v
	}
	return verification{Started: now.Unix(), Earlier: cmp.Or(v.Found, v.Earlier), Required: true}
}

// advance takes the indexes of the differing blocks of the next range.
func (v verification) advance(r blocks.Range, differing []int, size int64, now time.Time) verification {
	if v.Found.Blocks == 0 && len(differing) > 0 {
		v.Found.First = r.Offset + int64(differing[0])*blocks.Size
	}
	v.Found.Blocks += int64(len(differing))
	v.Next = r.Offset + r.Length
	if v.Next >= size {
		v.Finished, v.Earlier = now.Unix(), differences{}
	}
	return v
}

func (v verification) summary(size int64) string {
	switch {
	case v.running():
		return fmt.Sprintf("Verification has compared %d%% of the copies.", v.Next*100/max(size, 1))
	case v.Finished != 0:
		return fmt.Sprintf("Verification finished at %s with %d differing blocks.", time.Unix(v.Finished, 0).UTC().Format(time.RFC3339), v.Found.Blocks)
	}
	return ""
}

// suspects are the blocks of one range that have differed in the same way at each reading. A block that changes on either side is
// being written, and that write makes the copies equal.
type suspects struct {
	// sums are the local and the peer's hash, by the block's index.
	sums  map[int][2]uint64
	since time.Time
}

// observe takes a reading, and reports whether the remaining suspects have outlasted the delay.
func (s *suspects) observe(own, peer []uint64, now time.Time, delay time.Duration) (settled bool) {
	if s.sums == nil {
		s.sums, s.since = map[int][2]uint64{}, now
		for i := range own {
			if own[i] != peer[i] {
				s.sums[i] = [2]uint64{own[i], peer[i]}
			}
		}
	}
	maps.DeleteFunc(s.sums, func(i int, before [2]uint64) bool { return before != [2]uint64{own[i], peer[i]} })
	return len(s.sums) == 0 || now.Sub(s.since) > delay
}
