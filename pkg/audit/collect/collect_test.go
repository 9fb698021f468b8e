package collect

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/audit"
	"github.com/quorate/quorate/pkg/cgroup"
	"github.com/quorate/quorate/pkg/cgroup/cgrouptest"
	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/runstate"
	"github.com/quorate/quorate/pkg/snapshot"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// TestHost looks at this machine: a process in a resource's control group, one outside, run state, a lease, and the mounts.
func TestHost(t *testing.T) {
	root, run := cgrouptest.Root(t), t.TempDir()
	store, err := runstate.Open(run, "")
	must(t, err)
	must(t, store.PutResource(&runstate.Resource{
		Resource: resourcetype.Identity{UID: "u1", Namespace: "demo", Name: "web"}, Group: resourcetype.Identity{UID: "g1", Name: "shop"},
		Type: "LoopbackDisk", Epoch: 7, Spec: json.RawMessage(`{"loopbackDisk":{"file":"/d","mountPath":"/srv/quorate/shop"}}`),
		Machine: lifecycle.SavedResource{Phase: lifecycle.PhaseOnline},
	}))
	must(t, os.WriteFile(filepath.Join(run, "resources", "torn.json"), []byte("{"), 0o600))
	lease, err := runstate.OpenLease(run)
	must(t, err)
	must(t, lease.Write(runstate.Lease{KeepingUntil: runstate.BootTime() + time.Hour, SelfFence: time.Second}))
	must(t, os.WriteFile(filepath.Join(run, "status.json"), []byte(`{"acting":true,"view":"5/1","members":["a (1.1)","b (2.1)"]}`), 0o600))
	group := cgroup.At(filepath.Join(root, "app-u1"))
	must(t, group.Create())
	dir, err := group.Open()
	must(t, err)
	defer dir.Close()
	inside := exec.Command("/bin/sleep", "60")
	inside.SysProcAttr = &syscall.SysProcAttr{UseCgroupFD: true, CgroupFD: int(dir.Fd())}
	outside := exec.Command("/bin/sleep", "61")
	for _, c := range []*exec.Cmd{inside, outside} {
		must(t, c.Start())
		defer func() { _ = c.Process.Kill(); _ = c.Wait() }()
	}
	for _, pid := range []int{0, os.Getpid()} { // as the host itself, and as one that is looked into
		h, err := Host(t.Context(), HostOptions{Node: "a", PID: pid, RunDir: run, CgroupRoot: root})
		must(t, err)
		found := map[int]audit.Process{}
		for _, p := range h.Processes {
			found[p.PID] = p
		}
		if p := found[inside.Process.Pid]; p.Resource != "u1" || p.Command != audit.CommandHash(inside.Args) || p.Name != "sleep" {
			t.Errorf("the process inside: %+v", p)
		}
		if p := found[outside.Process.Pid]; p.Resource != "" || p.Command != audit.CommandHash(outside.Args) {
			t.Errorf("the process outside: %+v", p)
		}
		if len(h.Records) != 1 || !h.Records[0].Live || h.Records[0].MountPath != "/srv/quorate/shop" || len(h.Damaged) != 1 {
			t.Errorf("records %+v, damaged %v", h.Records, h.Damaged)
		}
		if l := h.Lease; l == nil || l.Left < 50*time.Minute || !l.Acting || strings.Join(l.Members, " ") != "a b" {
			t.Errorf("lease %+v", h.Lease)
		}
		if len(h.Mounts) == 0 || h.Mounts[0].Path == "" {
			t.Errorf("mounts %+v", h.Mounts)
		}
	}
}

// TestHostWithoutAgent: a host on which no agent has run has no lease and no records, which is no error.
func TestHostWithoutAgent(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "none")
	h, err := Host(t.Context(), HostOptions{Node: "a", RunDir: dir, CgroupRoot: dir})
	must(t, err)
	if h.Lease != nil || len(h.Records) > 0 {
		t.Errorf("found %+v", h)
	}
	if _, err := os.Stat(dir); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("looking has made %s: %v", dir, err)
	}
}

// TestHostFiles: facts are read anew, aged, and refused when they are too old or something else.
func TestHostFiles(t *testing.T) {
	path := filepath.Join(t.TempDir(), "a.json")
	write := func(at time.Time) {
		raw, err := json.Marshal(LocalReport{Host: audit.Host{Node: "a", At: at, Lease: &audit.Lease{Left: 10 * time.Second, Acting: true}}})
		must(t, err)
		must(t, os.WriteFile(path, raw, 0o600))
	}
	read := HostFiles([]string{path})
	write(time.Now().Add(-20 * time.Second))
	hosts, unseen := read(t.Context())
	if len(hosts) != 1 || len(unseen) > 0 || hosts[0].Lease.Left > -9*time.Second || hosts[0].Lease.Acting {
		t.Errorf("facts %+v, unseen %v: want a lease that has ended 10 s ago", hosts, unseen)
	}
	write(time.Now().Add(-time.Hour))
	if hosts, unseen := read(t.Context()); len(hosts) > 0 || len(unseen) != 1 || !strings.Contains(unseen[0].Message, "old") {
		t.Errorf("facts %+v, unseen %v: want them to be too old", hosts, unseen)
	}
	must(t, os.WriteFile(path, []byte(`{"host":{}}`), 0o600))
	if _, unseen := read(t.Context()); len(unseen) != 1 || !strings.Contains(unseen[0].Message, "quorate-agent audit --local") {
		t.Errorf("unseen %v: want to be told what to do", unseen)
	}
}

// TestTake: what fails is told, the rest is seen.
func TestTake(t *testing.T) {
	c := &Collectors{
		API: func(context.Context) (*snapshot.Objects, []audit.Unseen, error) {
			return nil, nil, errors.New("no route to host")
		},
		Hosts: func(context.Context) ([]audit.Host, []audit.Unseen) { return []audit.Host{{Node: "a"}}, nil },
	}
	l := c.Take(t.Context())
	if l.Objects != nil || len(l.Hosts) != 1 || len(l.Unseen) != 1 || l.Unseen[0].Source != audit.SourceAPI {
		t.Errorf("look %+v", l)
	}
}

// FuzzParseLocalReport: whatever a file holds, it is facts of a named host or an error.
func FuzzParseLocalReport(f *testing.F) {
	f.Add([]byte(`{"host":{"node":"a","at":"2026-01-01T00:00:00Z","lease":{"left":5}}}`))
	f.Add([]byte(`{}`))
	f.Fuzz(func(t *testing.T, raw []byte) {
		r, err := ParseLocalReport(raw)
		if err == nil && (r.Host.Node == "" || r.Host.At.IsZero()) {
			t.Errorf("accepted %q", raw)
		}
	})
}

// FuzzExports: the table of a file server never makes the look fail.
func FuzzExports(f *testing.F) {
	f.Add([]byte("/srv/share\t10.0.0.0/24(rw,sync)\n"))
	f.Fuzz(func(t *testing.T, raw []byte) {
		for _, path := range parseExports(raw) {
			if !strings.HasPrefix(path, "/") || bytes.ContainsAny([]byte(path), " \t\n") {
				t.Errorf("export %q of %q", path, raw)
			}
		}
	})
}
