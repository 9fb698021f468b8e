package checkpoint

import (
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/nodeagent/internal/checkpoint/archive"
)

func TestOversizedFileIsNeitherCutNorLost(t *testing.T) {
	p, a, b := newPair(t)
	must(t, p.start(a))
	p.awaitState(a, v1alpha1.CheckpointSaved, "")
	large := strings.Repeat("x", archive.MaxBytes+1)
	grow := func() {
		must(t, errors.Join(os.WriteFile(p.dir+".new", []byte(large), 0o644), os.Rename(p.dir+".new", p.dir+"/conf")))
	}
	grow()
	p.stop(a, "first")
	p.awaitState(a, v1alpha1.CheckpointFailed, "at most")
	p.write("files of b")
	must(t, p.start(b))
	p.want("first")
	p.write("changed on b")
	p.stop(b, "changed on b")
	grow() // as a has left it
	must(t, p.start(a))
	p.want("changed on b")
	if got := p.backups(a, keptLocal); got != large {
		t.Errorf("%d bytes of the old owner's file are kept", len(got))
	}
}

func TestRewriteAfterAFailedSaveSettlesFirst(t *testing.T) {
	w := watch{dirty: true, failed: true}
	w.settled(false, time.Minute)
	began := time.Minute + pollInterval
	if w.settled(true, began) || w.settled(true, began+maxSettle-1) {
		t.Error("a file is saved while it is being rewritten")
	}
	if !w.settled(true, began+maxSettle) {
		t.Error("files that keep changing are not saved")
	}
}
