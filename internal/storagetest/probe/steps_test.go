package probe_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/storagetest"
	"github.com/quorate/quorate/internal/storagetest/probe"
	"github.com/quorate/quorate/internal/storagetest/probe/probetest"
	"github.com/quorate/quorate/pkg/reservation"
)

// takeover runs the first steps of a pair's test, and returns the first outcome that is not Pass, or else the last.
func takeover(t *testing.T, owner, successor *probe.Disk, steps int) (last probe.Outcome) {
	for _, s := range storagetest.Takeover(owner, successor)[:steps] {
		if last = s.Host.Do(t.Context(), s.Step); last.Result != v1alpha1.ValidationPass {
			break
		}
	}
	return last
}

var allSteps = len(storagetest.Takeover(1, 2))

func want(t *testing.T, got probe.Outcome, result v1alpha1.ValidationResult, text string) {
	t.Helper()
	if got.Result != result || !strings.Contains(got.Message, text) {
		t.Errorf("got %+v, want %s with %q", got, result, text)
	}
}

// TestCleanupAfterEachStep stops after each step, and has either host alone restore the disk.
func TestCleanupAfterEachStep(t *testing.T) {
	for steps := 1; steps <= allSteps; steps++ {
		array := probetest.New()
		want(t, takeover(t, array.Open(7, 1), array.Open(7, 2), steps), v1alpha1.ValidationPass, "")
		survivor := array.Open(7, 1)
		if steps%2 == 0 {
			survivor = array.Open(7, 2)
		}
		want(t, survivor.Do(t.Context(), storagetest.Cleanup), v1alpha1.ValidationPass, "")
		if !array.Pristine() {
			t.Errorf("after %d steps the cleanup leaves %+v", steps, array.Target.Status())
		}
	}
}

// holderCannotPreempt ignores the holder's preempts, as Linux's NVMe target does.
type holderCannotPreempt struct{ reservation.Device }

func (d holderCannotPreempt) PreemptAbort(ctx context.Context, key, victim reservation.Key) error {
	if st, err := d.ReadStatus(ctx); err != nil || st.Holder == key {
		return err
	}
	return d.Device.PreemptAbort(ctx, key, victim)
}

func TestDefects(t *testing.T) {
	for name, tc := range map[string]struct {
		setup  func(array *probetest.Array, successor *probe.Disk)
		result v1alpha1.ValidationResult
		text   string
	}{
		"not enforced":   {func(a *probetest.Array, _ *probe.Disk) { a.Target.Enforced = false }, v1alpha1.ValidationFail, "does not enforce"},
		"no persistence": {func(a *probetest.Array, _ *probe.Disk) { a.Target.PTPL = false }, v1alpha1.ValidationWarning, "power loss"},
		"another disk":   {func(_ *probetest.Array, d *probe.Disk) { *d = *probetest.New().Open(7, 2) }, v1alpha1.ValidationFail, "not the same disk"},
		"ignored preempt": {
			func(_ *probetest.Array, d *probe.Disk) { d.Reservations = holderCannotPreempt{d.Reservations} },
			v1alpha1.ValidationFail, "kept the other host's key",
		},
	} {
		t.Run(name, func(t *testing.T) {
			array := probetest.New()
			owner, successor := array.Open(7, 1), array.Open(7, 2)
			tc.setup(array, successor)
			want(t, takeover(t, owner, successor, allSteps), tc.result, tc.text)
			want(t, owner.Do(t.Context(), storagetest.Cleanup), v1alpha1.ValidationPass, "")
			if !array.Pristine() {
				t.Errorf("the cleanup leaves %+v", array.Target.Status())
			}
		})
	}
}

func TestDiskInUseIsUntouched(t *testing.T) {
	for name, use := range map[string]func(*probetest.Array){
		"it has the reservation keys": func(a *probetest.Array) { a.Target.Host("1").RegisterIgnore(t.Context(), 0xa1) },
		"is not blank":                func(a *probetest.Array) { a.Put(probetest.Size-4096, []byte("a label at the end")) },
	} {
		array := probetest.New()
		use(array)
		commands := len(array.Target.Log)
		want(t, array.Open(7, 1).Do(t.Context(), storagetest.Inspect), v1alpha1.ValidationFail, name)
		want(t, array.Open(7, 1).Do(t.Context(), storagetest.Cleanup), v1alpha1.ValidationPass, "")
		if array.Pristine() || len(array.Target.Log) != commands {
			t.Errorf("%s: the disk was changed: %v", name, array.Target.Log)
		}
	}
}

// TestDiskComesIntoUse checks that an owner and the test leave each other's keys alone.
func TestDiskComesIntoUse(t *testing.T) {
	array := probetest.New()
	owner, successor := array.Open(7, 1), array.Open(7, 2)
	want(t, takeover(t, owner, successor, 3), v1alpha1.ValidationPass, "reserved")
	key, _ := reservation.NewKey(7, 3, 1) // even a cluster whose number equals the run's ID
	if _, err := reservation.Acquire(t.Context(), array.Target.Host("3"), key, nil); err == nil {
		t.Fatal("a Resource has taken the disk from the test")
	}
	array.Target.Host("3").RegisterIgnore(t.Context(), key)
	want(t, successor.Do(t.Context(), storagetest.Preempt), v1alpha1.ValidationUnknown, "has come into use")
	want(t, owner.Do(t.Context(), storagetest.Cleanup), v1alpha1.ValidationPass, "")
	if keys := array.Target.Status().Keys; !slices.Equal(keys, []reservation.Key{key}) {
		t.Errorf("keys %v, want only the other user's", keys)
	}
}
