package nfsserver

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
)

// server is a group with shares of one protocol.
type server struct {
	*group
	protocol func(*v1alpha1.FileShare)
	// state is the state directory, and identity the file with the server's ids.
	state, identity string
}

func bothProtocols(t *testing.T, test func(*testing.T, server)) {
	t.Run("NFS", func(t *testing.T) {
		test(t, server{newGroup(t, first), func(*v1alpha1.FileShare) {}, ".quorate-shares/nfs", ".quorate-shares/nfs/server.json"})
	})
	t.Run("SMB", func(t *testing.T) {
		test(t, server{newGroup(t, first), overSMB(v1alpha1.SMBOptions{}), ".quorate-shares/smb", ".quorate-shares/smb/identity.json"})
	})
}

func at(path string) func(*v1alpha1.FileShare) { return func(s *v1alpha1.FileShare) { s.Path = path } }

func TestLostPathIsNotReplaced(t *testing.T) {
	bothProtocols(t, func(t *testing.T, g server) {
		ctx, share := t.Context(), g.share("data", g.protocol, at(g.mount+"/parent/data"))
		for _, path := range []string{"parent/data", "parent", g.identity, g.state, ".quorate-shares"} {
			must(t, shares.Online(ctx, share))
			g.shell("mv " + path + " aside")
			wantError(t, errors.Join(shares.IsAlive(ctx, share), shares.Maintain(ctx, share)), "is now missing")
			must(t, shares.Terminate(ctx, share))
			must(t, os.RemoveAll(g.runDir)) // as on the next host
			g.refused(share, "delete the directory "+g.mount+"/.quorate-paths/"+path+" to start empty")
			g.shell("test ! -e " + path + "; mv aside " + path)
		}
		g.shell("rm -r parent .quorate-shares .quorate-paths/parent .quorate-paths/.quorate-shares")
		must(t, errors.Join(shares.Online(ctx, share), shares.Maintain(ctx, share), shares.Offline(ctx, share)))
	})
}

func TestPathIsLostWithItsRecord(t *testing.T) {
	bothProtocols(t, func(t *testing.T, g server) {
		ctx, share := t.Context(), g.share("data", g.protocol)
		share.UsedDirectories = []string{g.mount + "/data"}
		g.refused(share, "or create "+g.mount+"/data to start empty")
		g.shell("mkdir data")
		must(t, errors.Join(shares.Online(ctx, share), shares.Offline(ctx, share)))
	})
}

// TestLostPathOfAnOlderAgent removes the records, which older agents do not write.
func TestLostPathOfAnOlderAgent(t *testing.T) {
	bothProtocols(t, func(t *testing.T, g server) {
		ctx, running, offline := t.Context(), g.share("running", g.protocol), g.share("offline", g.protocol)
		must(t, errors.Join(shares.Online(ctx, running), shares.Online(ctx, offline), shares.Offline(ctx, offline)))
		g.shell("rm -r .quorate-paths running offline")
		_ = shares.Maintain(ctx, running) // NFS reports the directory
		must(t, shares.Terminate(ctx, running))
		g.refused(running, "is now missing")
		g.refused(offline, "before the upgrade")

		added := g.share("added", g.protocol)
		added.Created = time.Now().Unix() + 1
		must(t, errors.Join(shares.Online(ctx, added), shares.Offline(ctx, added)))

		g.shell("rm -r .quorate-paths") // a failover from an older agent
		g.refused(running, "before the upgrade")
		g.shell("mkdir running; rm -r .quorate-paths " + g.identity)
		g.refused(running, g.identity+" existed before")
	})
}

func TestStateDiskIsNoLongerADependency(t *testing.T) {
	g, extra := newGroup(t, first), newDisk(t, "ext4", "64M", "defaults")
	share := g.share("far", at(extra+"/far"))
	share.Disks["extra"], share.Disks["/state"] = extra, g.mount
	must(t, errors.Join(shares.Online(t.Context(), share), shares.Offline(t.Context(), share)))
	share.Disks = map[string]string{"extra": extra}
	g.refused(share, "add the disk that has .quorate-shares/nfs")
}

func TestLinksInTheStateAreNotFollowed(t *testing.T) {
	bothProtocols(t, func(t *testing.T, g server) {
		ctx, share, outside := t.Context(), g.share("data", g.protocol), t.TempDir()
		must(t, shares.Online(ctx, share))
		// The running server meets this link after the agent has checked the directory.
		g.shell("mkdir -p " + g.state + "/recovery/v4recov; cd " + g.state + "; rm -rf recovery/v4recov share_info.tdb")
		g.shell(fmt.Sprintf("cd %s; ln -s %s recovery/v4recov; ln -s %[2]s/db share_info.tdb", g.state, outside))
		if strings.HasSuffix(g.state, "nfs") {
			must(t, g.put(4, "data/f"))
		} else {
			_, _ = run("sharesec", "-s", g.runDir+"/shares/smb-"+g.name()+"/server/smb.conf", "--view", "data")
		}
		wantError(t, shares.Maintain(ctx, share), "symbolic link")
		must(t, shares.Terminate(ctx, share))
		g.refused(share, "symbolic link")
		for _, path := range []string{g.state, ".quorate-shares"} {
			g.shell("rm -r " + path + "; ln -s " + outside + " " + path)
			g.refused(share, path+" is a symbolic link")
		}
		if entries, _ := os.ReadDir(outside); len(entries) > 0 {
			t.Errorf("root has created %v behind a link", entries)
		}
	})
}

func TestServerFailsWithTheHolderOfItsState(t *testing.T) {
	g := newGroup(t, first)
	must(t, shares.Online(t.Context(), g.share("data")))
	failed, err := shares.Watch(t.Context(), g.share("data"))
	must(t, errors.Join(err, syscall.Kill(g.process("sleep"), syscall.SIGKILL)))
	wantError(t, <-failed, "has exited")
}
