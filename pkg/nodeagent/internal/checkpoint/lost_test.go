package checkpoint

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/nodeagent/internal/checkpoint/archive"
	"github.com/quorate/quorate/pkg/version"
)

func replicaOf(s *Service) replicaFile { return replicaFile(filepath.Join(s.dir, app.UID+saveSuffix)) }

func TestLostPathIsNotSaved(t *testing.T) {
	for name, damage := range map[string]func(dir string, owner *Service) error{
		"renamed": func(dir string, _ *Service) error { return os.Rename(dir, dir+".old") },
		"emptied": func(dir string, _ *Service) error { return os.Remove(dir + "/conf") },
		"with the owner's replica": func(dir string, owner *Service) error {
			return errors.Join(os.Truncate(string(replicaOf(owner)), 10), os.RemoveAll(dir))
		},
	} {
		t.Run(name, func(t *testing.T) {
			p, a, _ := newPair(t)
			must(t, p.start(a))
			p.awaitState(a, v1alpha1.CheckpointSaved, "")
			must(t, damage(p.dir, a))
			p.awaitState(a, v1alpha1.CheckpointFailed, "missing or empty")
			a.Stopped(t.Context(), app.UID, true)
			if p.start(a) != nil { // the first start sets a damaged replica aside
				must(t, p.start(a))
			}
			p.want("first")
		})
	}
}

func TestOperatorAcceptsAnEmptiedPath(t *testing.T) {
	p, a, _ := newPair(t)
	must(t, p.start(a))
	must(t, os.Remove(p.dir+"/conf"))
	p.awaitState(a, v1alpha1.CheckpointFailed, "accept-checkpoint=1.1")
	a.Configure(app, &monitor.Checkpoints{Paths: []string{p.dir}, Accept: "1.1"})
	p.skipped.Add(int64(retryInterval))
	p.awaitState(a, v1alpha1.CheckpointSaved, "")
	if kept := p.backups(a, keptSave); kept != "first" {
		t.Errorf("the backup has %q", kept)
	}
}

func TestLostStoresAreNoFirstStart(t *testing.T) {
	p, a, _ := newPair(t)
	c := monitor.Checkpoints{Paths: []string{p.dir}, EverSaved: true, Expected: true}
	a.Configure(app, &c)
	done := make(chan error, 1)
	go func() { done <- a.Restore(t.Context(), p.instance()) }()
	p.await("the start waits", func() bool {
		p.skipped.Add(int64(time.Second))
		return a.Status(app.UID) != nil
	})
	p.awaitState(a, v1alpha1.CheckpointWaiting, "no node has it any more")
	c.Accept = "none"
	a.Configure(app, &c)
	must(t, <-done)
}

func TestACLsAreSavedFromLevel3(t *testing.T) {
	need.Test(t, need.Programs("setfacl"))
	for name, level := range map[string]int32{"older agents": version.Level2, "current agents": version.Level3} {
		t.Run(name, func(t *testing.T) {
			p, a, b := newPairAtLevel(t, level)
			must(t, exec.CommandContext(t.Context(), "setfacl", "-m", "u:4711:rw", p.dir+"/conf").Run())
			must(t, p.start(a))
			p.awaitStored(b, "first")
			data, err := replicaOf(b).Data()
			must(t, err)
			saved, err := archive.Decode(data)
			must(t, err)
			if acl := saved.Entries[1].ACLs[0].String(); strings.Contains(acl, "user:4711:rw-") != (level == version.Level3) {
				t.Errorf("the save has the ACL %q", acl)
			}
		})
	}
}
