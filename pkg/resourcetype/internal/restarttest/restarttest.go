// Package restarttest lets tests of resource types interrupt a call as an exiting agent does, and leave records as an agent does.
package restarttest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/pidfd"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/runstate"
)

// Gate holds a script up until the test opens it.
type Gate struct {
	t   *testing.T
	dir string
}

// NewGate returns a closed gate.
func NewGate(t *testing.T) *Gate { return &Gate{t: t, dir: t.TempDir()} }

// Script returns the shell commands that wait at the gate.
func (g *Gate) Script() string {
	return fmt.Sprintf(`echo $$ >>"%s/arrivals"; until [ -e "%[1]s/open" ]; do sleep 0.02; done`, g.dir)
}

// Open lets all scripts pass.
func (g *Gate) Open() {
	if err := os.WriteFile(filepath.Join(g.dir, "open"), nil, 0o600); err != nil {
		g.t.Error(err)
	}
}

func (g *Gate) arrivals() []string {
	raw, _ := os.ReadFile(filepath.Join(g.dir, "arrivals"))
	return strings.Fields(string(raw))
}

// Waiting reports whether the first script that reached the gate is still running.
func (g *Gate) Waiting() bool {
	pid, _ := strconv.Atoi(append(g.arrivals(), "")[0])
	p, err := pidfd.Open(pid)
	if err != nil {
		return false
	}
	defer p.Close()
	return !p.Ended()
}

// Interrupt runs call until its script reaches the gate, and then cancels it as an exiting agent does. The script must go on.
func (g *Gate) Interrupt(call func(context.Context) error) {
	g.t.Helper()
	ctx, cancel := context.WithCancelCause(g.t.Context())
	defer cancel(nil)
	go func() {
		for len(g.arrivals()) == 0 && ctx.Err() == nil {
			time.Sleep(5 * time.Millisecond)
		}
		cancel(proc.ErrDetached)
	}()
	if err := call(ctx); err == nil || !g.Waiting() {
		g.t.Fatalf("the interrupted call returned %v; its script is running: %t", err, g.Waiting())
	}
}

// Resume runs the next agent's call, and opens the gate a moment later. The call must not run the script a second time.
func (g *Gate) Resume(call func(context.Context) error) error {
	g.t.Helper()
	const moment = 300 * time.Millisecond
	began := time.Now()
	defer time.AfterFunc(moment, g.Open).Stop()
	err := call(g.t.Context())
	if time.Since(began) < moment || len(g.arrivals()) != 1 {
		g.t.Fatalf("the resumed call returned %v after %s, and the script ran %d times", err, time.Since(began), len(g.arrivals()))
	}
	return err
}

// SlowTool puts a program on the PATH that waits at the gate, and then runs the real one.
func (g *Gate) SlowTool(name string) {
	g.t.Helper()
	path, err := exec.LookPath(name)
	if err == nil {
		err = os.WriteFile(filepath.Join(g.dir, name), fmt.Appendf(nil, "#!/bin/sh\n%s\nexec %s \"$@\"\n", g.Script(), path), 0o700)
	}
	if err != nil {
		g.t.Fatal(err)
	}
	g.t.Setenv("PATH", g.dir+":"+os.Getenv("PATH"))
}

// RecordNeighbour records that another resource with this spec is online on the instance's host.
func RecordNeighbour(t *testing.T, inst *resourcetype.Instance, spec string) {
	t.Helper()
	store, err := runstate.Open(inst.RunDir, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	other := resourcetype.Identity{UID: "neighbour", Namespace: "demo", Name: "neighbour"}
	record := &runstate.Resource{Resource: other, Group: other, Type: "Other", Spec: json.RawMessage(spec)}
	record.Machine.Phase = lifecycle.PhaseOnline
	if err := errors.Join(store.PutResource(record), store.Close()); err != nil {
		t.Fatal(err)
	}
	if _, damaged := runstate.At(inst.RunDir).Resources(); len(damaged) > 0 {
		t.Fatal(damaged)
	}
}

// WantStray requires FindStray's description to contain the text. An empty text requires that nothing is found.
func WantStray(t *testing.T, finder resourcetype.StrayFinder, inst *resourcetype.Instance, text string) {
	t.Helper()
	if found, err := finder.FindStray(t.Context(), inst); err != nil || !strings.Contains(found, text) || text == "" && found != "" {
		t.Fatalf("FindStray() = %q, %v; want %q", found, err, text)
	}
}
