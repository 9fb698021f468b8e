package nfsserver

import (
	"errors"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
)

func allowACLs(s *v1alpha1.FileShare) { s.NFS.AllowUnenforcedACLs = true }

// TestPOSIXACLs compares what the agent says with what the installed server does, so it holds for every build of Ganesha.
func TestPOSIXACLs(t *testing.T) {
	g, ctx := newGroup(t, first), t.Context()
	g.shell(`mkdir -p served new/deep inherits plain; echo secret | tee served/f served/open >new/deep/f; setfacl -m u:1000:- served/f new/deep/f
		setfacl -d -m g:5:r inherits; setfacl -d -m o::- plain; ln -s ../new/deep/f plain/link`)
	must(t, errors.Join(shares.Online(ctx, g.share("served", allowACLs)), shares.Maintain(ctx, g.share("served", allowACLs))))
	mustRun(t, "nfs-cat", g.url(4, "served/open")+"&uid=1000&gid=2000")
	_, denied := run("nfs-cat", g.url(4, "served/f")+"&uid=1000&gid=2000")
	served := g.share("served")
	must(t, errors.Join(shares.Offline(ctx, served), shares.Online(ctx, served), shares.Online(ctx, g.share("plain"))))
	if t.Logf("this server enforces ACLs: %t", denied != nil); denied != nil {
		must(t, errors.Join(shares.Maintain(ctx, served), shares.Online(ctx, g.share("new"))))
		return
	}
	wantError(t, shares.Maintain(ctx, served), "POSIX ACLs are not enforced")
	for range 2 { // a refused share stays new
		g.refused(g.share("new"), g.mount+"/new/deep/f")
	}
	g.refused(g.share("inherits"), "allowUnenforcedACLs")
	g.shell("setfacl -Rb served new")
	must(t, errors.Join(shares.Maintain(ctx, served), shares.Online(ctx, g.share("new"))))
	g.shell("setfacl -m u:1000:- new/deep/f")
	wantError(t, shares.Maintain(ctx, g.share("new")), "POSIX ACLs are not enforced")

	g.shell("mkdir large; cd large; seq 2500 | xargs touch")
	large, searches := g.share("large"), 0
	large.Progress = func(message string) {
		if strings.Contains(message, "files so far") {
			searches++
		}
	}
	must(t, errors.Join(shares.Online(ctx, large), shares.Offline(ctx, large), shares.Online(ctx, large)))
	if searches != 1 {
		t.Errorf("two starts have searched the share %d times, want once", searches)
	}
}
