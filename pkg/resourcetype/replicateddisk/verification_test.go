package replicateddisk

import (
	"maps"
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/resourcetype/replicateddisk/internal/blocks"
)

func TestVerificationSchedule(t *testing.T) {
	at := func(seconds int64) *metav1.Time { return new(metav1.Unix(seconds, 0)) }
	done := verification{Started: 100, Finished: 110}
	for name, tc := range map[string]struct {
		spec v1alpha1.ReplicatedDisk
		want bool
	}{
		"nothing is asked for": {},
		"a new request":        {v1alpha1.ReplicatedDisk{VerifyAt: at(105)}, true},
		"a served request":     {v1alpha1.ReplicatedDisk{VerifyAt: at(100)}, false},
		"a future request":     {v1alpha1.ReplicatedDisk{VerifyAt: at(201)}, false},
		"after the interval":   {v1alpha1.ReplicatedDisk{VerifyInterval: &metav1.Duration{Duration: time.Minute}}, true},
		"within the interval":  {v1alpha1.ReplicatedDisk{VerifyInterval: &metav1.Duration{Duration: time.Hour}}, false},
	} {
		if got := done.schedule(&tc.spec, at(200).Time); got.running() != tc.want {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

func TestDifferencesStandUntilACompleteVerification(t *testing.T) {
	const half = blocks.MaxLength
	now, found := time.Unix(200, 0), differences{Blocks: 1, First: half}
	v := verification{Started: 1, Finished: 2, Found: found}.schedule(&v1alpha1.ReplicatedDisk{VerifyAt: &metav1.Time{Time: now}}, now)
	if v = v.advance(blocks.Range{Length: half}, nil, 2*half, now); v.Earlier != found {
		t.Errorf("halfway: got %+v", v)
	}
	if v = v.advance(blocks.Range{Offset: half, Length: half}, nil, 2*half, now); v != (verification{Started: 200, Finished: 200, Next: 2 * half}) {
		t.Errorf("at the end: got %+v", v)
	}
}

func TestWritesInFlightAreNoDifferences(t *testing.T) {
	// The blocks are equal, written once, written all the time, and damaged.
	var s suspects
	now := time.Unix(1, 0)
	if s.observe([]uint64{1, 1, 1, 1}, []uint64{1, 2, 2, 2}, now, settleTime) {
		t.Error("one reading has settled the differences")
	}
	settled := s.observe([]uint64{1, 2, 2, 1}, []uint64{1, 2, 3, 2}, now.Add(2*settleTime), settleTime)
	if got := slices.Collect(maps.Keys(s.sums)); !settled || !slices.Equal(got, []int{3}) {
		t.Errorf("got blocks %v, settled = %t", got, settled)
	}
}
