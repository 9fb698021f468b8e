package administration

import (
	"bufio"
	"bytes"
	"io"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

const (
	a, b    = "node-a", "node-b"
	quorate = "/opt/quorate/bin/quorate"
)

// preflight runs the command on node-a, and the one that it prints on node-b. Both must print the texts.
func preflight(t *testing.T, l *lab.Lab, passes bool, flags string, texts ...string) {
	t.Helper()
	var hosts sync.WaitGroup
	run := func(host string, out io.Writer, args []string) {
		var printed, complaints bytes.Buffer
		streams := lab.Streams{Out: io.MultiWriter(&printed, out), Err: &complaints}
		err := l.ExecStreams(t.Context(), streams, host, append([]string{quorate, "preflight", "--timeout=1m"}, args...)...)
		t.Logf("%s:\n%s%s", host, &printed, &complaints)
		for _, text := range texts {
			if (err == nil) != passes || !strings.Contains(printed.String(), text) {
				t.Errorf("%s: %v; want %q, and a pass: %t", host, err, text, passes)
			}
		}
	}
	reader, writer := io.Pipe()
	hosts.Go(func() {
		defer writer.Close()
		run(a, writer, strings.Fields(flags))
	})
	for lines := bufio.NewScanner(reader); lines.Scan(); {
		if args, found := strings.CutPrefix(lines.Text(), "quorate preflight "); found {
			hosts.Go(func() { run(b, io.Discard, strings.Fields(args)) })
		}
	}
	hosts.Wait()
}

func TestPreflight(t *testing.T) {
	l := e2etest.UpWithoutCluster(t, lab.Options{Name: "preflight", Hosts: 2})
	beside.Must(t, l.StopAPI(t.Context()))
	const flags = "--address 10.77.2.100 --storage /array/disk-5.img"
	preflight(t, l, true, flags, "Links", "APIAddress", "Takeover node-a to node-b", "Takeover node-b to node-a")
	content, err := os.ReadFile(l.Backing(5))
	if err != nil || bytes.Count(content, []byte{0}) != len(content) {
		t.Fatalf("the disk is not blank again (%v)", err)
	}

	t.Log("a cut network and a disk with data fail, and the data stays")
	copy(content, "somebody's data")
	beside.Must(t, os.WriteFile(l.Backing(5), content, 0o600))
	beside.Must(t, l.Cut(t.Context(), lab.Link{A: a, B: b, Network: "hb"}))
	preflight(t, l, false, flags, "node-b does not reach node-a (10.77.1.", "node-b: /array/disk-5.img is not blank")
	if after, err := os.ReadFile(l.Backing(5)); err != nil || !bytes.Equal(after, content) {
		t.Errorf("the disk has changed (%v)", err)
	}
}
