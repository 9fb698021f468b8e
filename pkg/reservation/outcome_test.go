package reservation

import (
	"context"
	"testing"
)

// abortedPreempt removes the key, and then reports that the command was aborted.
type abortedPreempt struct {
	Device
	reset  error
	resets int
}

func (d *abortedPreempt) PreemptAbort(ctx context.Context, key, victim Key) error {
	if err := d.Device.PreemptAbort(ctx, key, victim); err != nil {
		return err
	}
	return ErrAttention
}

func (d *abortedPreempt) LUNReset(context.Context) error {
	d.resets++
	return d.reset
}

type singlePath struct{ Device }

func (m singlePath) Paths() ([]Device, error)              { return []Device{m.Device}, nil }
func (singlePath) Fail(context.Context, string) error      { return nil }
func (singlePath) Reinstate(context.Context, string) error { return nil }

func TestAbortedPreemptIsNoProof(t *testing.T) {
	for _, reset := range []error{nil, ErrUnsupported} {
		for _, mapped := range []bool{false, true} {
			disk := NewFake()
			former, _ := NewKey(1, 1, 1)
			next, _ := NewKey(1, 2, 2)
			if _, err := Acquire(t.Context(), disk.Host("a"), former, nil); err != nil {
				t.Fatal(err)
			}
			aborted := &abortedPreempt{Device: disk.Host("b"), reset: reset}
			var dev Device = aborted
			if mapped {
				dev = NewMultipath("map", singlePath{aborted})
			}
			result, err := Acquire(t.Context(), dev, next, nil)
			if err != nil || aborted.resets != 1 || result.Preempted != (reset == nil) {
				t.Errorf("reset %v, multipath %t: %+v after %d resets: %v", reset, mapped, result, aborted.resets, err)
			}
		}
	}
}
