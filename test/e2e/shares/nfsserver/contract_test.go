package nfsserver

import (
	"context"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/internal/timing"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/test/internal/e2etest"
)

// forEachServer calls test with an offline share of each protocol, and the name of its server's process.
func forEachServer(t *testing.T, test func(t *testing.T, g *group, share *resourcetype.Instance, program string)) {
	t.Helper()
	edits := map[string]func(*v1alpha1.FileShare){
		"ganesha.nfsd": func(*v1alpha1.FileShare) {},
		"smbd": func(s *v1alpha1.FileShare) {
			s.Protocol, s.NFS, s.SMB = v1alpha1.ShareSMB, nil, &v1alpha1.SMBOptions{GuestAccess: "ReadOnly"}
		},
	}
	for program, edit := range edits {
		t.Run(program, func(t *testing.T) {
			g := newGroup(t, first)
			share := g.share("data", edit)
			defer func() { must(t, shares.Terminate(t.Context(), share)) }()
			test(t, g, share, program)
		})
	}
}

func TestFrozenServerFailsItsChecks(t *testing.T) {
	forEachServer(t, func(t *testing.T, g *group, share *resourcetype.Instance, _ string) {
		must(t, shares.Online(t.Context(), share))
		for _, pid := range g.processes() {
			_ = syscall.Kill(pid, syscall.SIGSTOP) // the process of a probe may have exited
		}
		looks := make(chan error)
		go func() { looks <- shares.LooksAlive(t.Context(), share) }()
		wantError(t, shares.IsAlive(t.Context(), share), "checking the")
		wantError(t, <-looks, "checking the")
	})
}

// silence drops the traffic to the server's address, so that its start cannot finish.
func silence(t *testing.T) (restore func()) {
	t.Helper()
	mustRun(t, "nft", "add table ip silence; add chain ip silence in { type filter hook input priority 0; }; add rule ip silence in ip daddr "+first+" drop")
	t.Cleanup(func() { _, _ = run("nft", "delete table ip silence") })
	return func() { mustRun(t, "nft", "delete table ip silence") }
}

func TestNextAgentWaitsForTheStartingServer(t *testing.T) {
	forEachServer(t, func(t *testing.T, g *group, share *resourcetype.Instance, program string) {
		restore := silence(t)
		ctx, exit := context.WithCancelCause(t.Context())
		defer exit(nil)
		ended := make(chan error)
		go func() { ended <- shares.Online(ctx, share) }()
		eventually(t, func() error {
			_, err := run("sh", "-c", `grep -qF "$0" "$1"/shares/*-"$2"/state.json`, `"name":"`+program, g.runDir, g.name())
			return err
		})
		pid := g.process(program)
		if exit(proc.ErrDetached); <-ended == nil {
			t.Fatal("the start has succeeded")
		}
		restore()
		wantError(t, shares.Adopt(t.Context(), share), "not running")
		share.Resumed = true
		must(t, shares.Online(t.Context(), share))
		must(t, shares.IsAlive(t.Context(), share))
		if !slices.Contains(g.processes(), pid) {
			t.Error("the server was restarted")
		}
	})
}

func TestStartHasThePendingTimeout(t *testing.T) {
	forEachServer(t, func(t *testing.T, _ *group, share *resourcetype.Instance, program string) {
		restore := silence(t)
		share.PendingTimeout = 3 * time.Second
		began := time.Now()
		if err := shares.Online(t.Context(), share); err == nil || time.Since(began) > 30*time.Second {
			t.Errorf("with a timeout of 3 s, the start has ended after %s with %v", time.Since(began), err)
		}
		if program != "smbd" {
			return // the limit is shared code, and one long wait shows it
		}
		share.PendingTimeout = 5 * time.Minute
		time.AfterFunc(timing.ShareChangeTimeout+e2etest.Allowance, restore)
		must(t, shares.Online(t.Context(), share))
	})
}
