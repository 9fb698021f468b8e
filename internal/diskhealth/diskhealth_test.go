package diskhealth

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/testsupport/smallfs"
)

func TestMain(m *testing.M) {
	ServeIfChild()
	m.Run()
}

func TestProbe(t *testing.T) {
	disk := smallfs.Mount(t, 1<<20)
	c := &child{dir: disk.Dir}
	defer c.stop()
	kill := func() { _ = c.cmd.Process.Kill() }
	for i, step := range []struct {
		do   func()
		want State
	}{
		{disk.Repair, Healthy}, {disk.FillBlocks, Full}, {disk.Repair, Healthy}, {disk.FillInodes, Full}, {disk.ReadOnly, Failing}, {disk.Repair, Healthy},
		{kill, Healthy}, {disk.FillBlocks, Full},
	} {
		step.do()
		if got, err := c.probe(t.Context()); got != step.want || (err == nil) != (got == Healthy) {
			t.Errorf("step %d: state %d (%v), want %d", i, got, err, step.want)
		}
		if c.cmd == nil {
			t.Fatalf("step %d: the probe did not run in a child", i)
		}
	}
}

func TestLatency(t *testing.T) {
	for name, tc := range map[string]struct {
		latency, lasts time.Duration
		want           State
	}{
		"fast":      {100 * time.Millisecond, time.Minute, Healthy},
		"one burst": {3 * time.Second, time.Second, Healthy},
		"slow":      {500 * time.Millisecond, time.Minute, Slow},
		"very slow": {6 * time.Second, time.Minute, Hung},
		"hung":      {time.Minute, time.Minute, Hung},
	} {
		synctest.Test(t, func(t *testing.T) {
			begun := time.Now()
			m := &Monitor{probe: func() (State, error) {
				if time.Since(begun) < tc.lasts {
					time.Sleep(tc.latency)
				}
				return Healthy, nil
			}}
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			go m.Run(ctx)
			for second := range 90 {
				got, _ := m.State()
				if second >= 8 && second < 60 && got != tc.want || (second > 75 || tc.want == Healthy) && got != Healthy {
					t.Errorf("%s: state %d after %d s", name, got, second)
				}
				time.Sleep(time.Second)
			}
		})
	}
}
