package powerfence

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testsupport/need"
)

// dualSupply is a host on two outlets, with the drivers fence_a and fence_b.
type dualSupply struct {
	a, b device
	// acts lists the actions on both outlets in order.
	acts []string
	// afterAct runs after each action.
	afterAct func(act string)
}

func (s *dualSupply) run(ctx context.Context, path string, input []byte) (output, error) {
	d := &s.a
	if filepath.Base(path) == "fence_b" {
		d = &s.b
	}
	d.acts = nil
	out, err := d.run(ctx, path, input)
	for _, act := range d.acts {
		s.acts = append(s.acts, strings.TrimPrefix(act, "fence_"))
		if s.afterAct != nil {
			s.afterAct(act)
		}
	}
	return out, err
}

func newDualSupply(t *testing.T) (*dualSupply, *Fencer, Level) {
	s := &dualSupply{a: device{on: true}, b: device{on: true}}
	f := New(driverDir(t, "fence_a", "fence_b"))
	f.run, f.pause = s.run, time.Millisecond
	return s, f, Level{Number: 1, Devices: []Device{
		{Driver: "fence_a", Parameters: []Parameter{{"ip", "192.0.2.1"}}},
		{Driver: "fence_b", Parameters: []Parameter{{"ip", "192.0.2.2"}}, Secrets: []Parameter{{"password", "s3cret"}}},
	}}
}

func TestSeveralDevices(t *testing.T) {
	refuses := map[string]output{"off": {code: 1, stderr: "login with s3cret failed"}}
	for name, tc := range map[string]struct {
		change     func(*dualSupply, *Level)
		want, acts string
	}{
		"both go off": {func(*dualSupply, *Level) {}, "", "a off, a status, b off, b status, a status"},
		"the first fails": {
			func(s *dualSupply, _ *Level) { s.a.deaf, s.a.answers = true, refuses }, "device 1 of 2: action off exited", "a off, a status",
		},
		"the second fails": {
			func(s *dualSupply, _ *Level) { s.b.deaf, s.b.answers = true, refuses },
			"device 2 of 2: action off exited with code 1: login with *** failed", "a off, a status, b off, b status",
		},
		"the first comes on before the second is off": {
			func(s *dualSupply, _ *Level) {
				s.afterAct = func(act string) { s.a.on = s.a.on || act == "fence_b off" }
			},
			"device 1 of 2: it is not confirmed off together with the others", "a off, a status, b off, b status, a status",
		},
		"the second is not installed": {func(_ *dualSupply, l *Level) { l.Devices[1].Driver = "fence_c" }, "device 2 of 2: driver fence_c is not installed", ""},
		"one outlet twice":            {func(_ *dualSupply, l *Level) { l.Devices[1] = l.Devices[0] }, "same driver and parameters as device 1", ""},
	} {
		t.Run(name, func(t *testing.T) {
			s, f, l := newDualSupply(t)
			tc.change(s, &l)
			r, err := f.Off(t.Context(), []Level{l}, always)
			if tc.want == "" && (err != nil || r.Level != 1 || r.Driver != "fence_a") ||
				tc.want != "" && (err == nil || r.Level != 0 || !strings.Contains(err.Error(), tc.want)) {
				t.Errorf("%+v, %v; want %q", r, err, tc.want)
			}
			if got := strings.Join(s.acts, ", "); got != tc.acts {
				t.Errorf("actions %q, want %q", got, tc.acts)
			}
		})
	}
}

// TestNodeReturnsBetweenDevices: a node that rejoins keeps its remaining power supply.
func TestNodeReturnsBetweenDevices(t *testing.T) {
	s, f, l := newDualSupply(t)
	_, err := f.Off(t.Context(), []Level{l}, func() error {
		if !s.a.on {
			return errors.New("the node has rejoined")
		}
		return nil
	})
	if err == nil || !strings.Contains(err.Error(), "rejoined") || !s.b.on {
		t.Errorf("%v after %v", err, s.acts)
	}
}

func TestOnTriesEveryDevice(t *testing.T) {
	s, f, l := newDualSupply(t)
	s.a, s.b = device{errs: map[string]error{"on": errors.New("no route")}}, device{}
	if err := f.On(t.Context(), &l); err == nil || !strings.Contains(err.Error(), "device 1 of 2") || !s.b.on {
		t.Errorf("%v after %v", err, s.acts)
	}
}

// TestRealDevices switches two outlets with ClusterLabs' fence_dummy, whose device is a file.
func TestRealDevices(t *testing.T) {
	need.Test(t, need.FenceAgents)
	t.Parallel()
	l, outlets := Level{Number: 1}, []string{filepath.Join(t.TempDir(), "a"), filepath.Join(t.TempDir(), "b")}
	for _, file := range outlets {
		if err := os.WriteFile(file, []byte("on"), 0o600); err != nil {
			t.Fatal(err)
		}
		l.Devices = append(l.Devices, Device{Driver: "fence_dummy", Parameters: []Parameter{{"status-file", file}}})
	}
	expect := func(want string, err error) {
		t.Helper()
		for _, file := range outlets {
			if got, _ := os.ReadFile(file); err != nil || string(got) != want {
				t.Fatalf("%s is %s, want %s: %v", file, got, want, err)
			}
		}
	}
	f := New()
	_, err := f.Off(t.Context(), []Level{l}, always)
	expect("off", err)
	expect("on", f.On(t.Context(), &l))
}
