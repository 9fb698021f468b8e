package collect

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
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
)

func startTitled(t *testing.T, group *cgroup.Cgroup, title string) {
	t.Helper()
	must(t, group.Create())
	dir, err := group.Open()
	must(t, err)
	defer dir.Close()
	cmd := exec.Command("/bin/sh", "-c", "echo; read line")
	cmd.Args[0], cmd.SysProcAttr = title, &syscall.SysProcAttr{UseCgroupFD: true, CgroupFD: int(dir.Fd())}
	_, err = cmd.StdinPipe()
	must(t, err)
	started, err := cmd.StdoutPipe()
	must(t, err)
	must(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Process.Kill(); _ = cmd.Wait() })
	_, err = started.Read(make([]byte, 1))
	must(t, err)
}

func TestInstancesWithoutQuorum(t *testing.T) {
	const walWriter, startup = "postgres: demo/db: walwriter ", "postgres: demo/db: startup recovering 000000010000000000000003"
	for name, tc := range map[string]struct {
		cgroup, title string
		live          bool
		// want has the notice S11 for a PostgreSQL primary, because its files are missing.
		want string
	}{
		"an OCF replica":                   {"ocf-u1", "redis", false, ""},
		"an OCF primary":                   {"ocf-u1", walWriter, true, "S4"},
		"a forgotten replica":              {"ocf-u2", "redis", false, "S9"},
		"a standby":                        {"postgresql-u1", startup, false, ""},
		"a standby before its promotion":   {"postgresql-u1", startup, true, ""},
		"a client named walwriter":         {"postgresql-u1", walWriter + "db [local] idle", false, ""},
		"a primary":                        {"postgresql-u1", walWriter, true, "S4 S11"},
		"a primary outside the run state":  {"postgresql-u1", walWriter, false, "S4 S9 S11"},
		"a server that prepares a restore": {"postgresql-tools-u1", walWriter, true, ""},
	} {
		t.Run(name, func(t *testing.T) {
			o := HostOptions{Node: "a", RunDir: t.TempDir(), StateDir: t.TempDir(), CgroupRoot: cgrouptest.Root(t)}
			store, err := runstate.Open(o.RunDir, "")
			must(t, err)
			must(t, os.MkdirAll(filepath.Join(o.RunDir, runstate.InstancesDir, "u1"), 0o700))
			if tc.live {
				must(t, store.PutResource(&runstate.Resource{
					Resource: resourcetype.Identity{UID: "u1"}, Group: resourcetype.Identity{UID: "g1"}, Type: "OCF",
					Machine: lifecycle.SavedResource{Phase: lifecycle.PhaseOnline},
				}))
			}
			startTitled(t, cgroup.At(filepath.Join(o.CgroupRoot, tc.cgroup)), tc.title)
			h, err := Host(t.Context(), o)
			must(t, err)
			h.Lease = &audit.Lease{Left: -time.Minute, SelfFence: time.Second}
			auditor := audit.New(audit.Options{})
			auditor.Look(&audit.Look{Ended: h.At, Hosts: []audit.Host{h}})
			var got []string
			for _, f := range auditor.Look(&audit.Look{Ended: h.At.Add(time.Minute), Hosts: []audit.Host{h}}) {
				got = append(got, f.Invariant)
			}
			if !slices.Equal(got, strings.Fields(tc.want)) {
				t.Errorf("got %+v, want %q", auditor.Verdict().Findings, tc.want)
			}
		})
	}
}

func FuzzStandbyNames(f *testing.F) {
	f.Add("synchronous_standby_names = 'FIRST 1 (\"b\")'")
	f.Fuzz(func(t *testing.T, before string) {
		for last, want := range map[string]string{
			"synchronous_standby_names = ''\n# synchronous_standby_names = 'b'": "",
			" Synchronous_Standby_Names c # by hand":                            "c",
		} {
			if got := standbyNames(before + "\n" + last); got != want {
				t.Errorf("%q after %q: got %q, want %q", last, before, got, want)
			}
		}
	})
}
