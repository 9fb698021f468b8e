package outlog

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/go-logr/logr"

	"github.com/quorate/quorate/internal/testsupport/smallfs"
)

func printedPrivately(t *testing.T, runDir, text string) Private {
	t.Helper()
	inst := instance(runDir, "db.v2")
	inst.Resource.UID = "1111"
	f, err := PrivateOf(inst).Open()
	must(t, err)
	_, err = f.WriteString(text)
	must(t, err)
	must(t, f.Close())
	return PrivateOf(inst)
}

func TestDrainReadsAtMostMax(t *testing.T) {
	p := printedPrivately(t, t.TempDir(), strings.Repeat("x", Max+100)+"\nwhole\nunfin")
	raw, err := p.Drain()
	must(t, err)
	if len(raw) > Max+1 || raw[0] != 0 || !bytes.HasSuffix(raw, []byte("x\nwhole\n")) || p.used() > shortTail {
		t.Errorf("drained %d bytes, beginning with %.10q; %d are left", len(raw), raw, p.used())
	}
}

func TestPrivateOutputIsCutWhenWritten(t *testing.T) {
	disk := smallfs.Mount(t, 2*Max)
	l := NewLimiter(disk.Dir, noneDeleted, logr.Discard())
	writes := &writeWatch{dir: l.dir, privateDir: l.privateDir}
	must(t, writes.renew())
	defer writes.close()
	p := printedPrivately(t, disk.Dir, strings.Repeat("x", Max))
	disk.FillBlocks()
	for _, file := range writes.next(time.Now().Add(time.Minute)) {
		l.limit(file)
	}
	if p.used() != Max/2 {
		t.Errorf("the output takes %d bytes", p.used())
	}
	printed(t, disk.Dir, "web", 0)
	if l.sweep(); p.used() != shortTail {
		t.Errorf("over the shared budget, the output takes %d bytes", p.used())
	}
}
