package validatestorage

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/assessment"
	"github.com/quorate/quorate/pkg/reservation"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

const (
	freeNumber = 5
	freeDisk   = "/array/disk-5.img"
)

var bed = &e2etest.Suite{Options: lab.Options{Name: "disktest"}, Sites: e2etest.Demo}

func TestMain(m *testing.M) { os.Exit(bed.Main(m)) }

// validate runs the command. It calls onLine, if not nil, for each line of progress.
func validate(c *e2etest.Test, onLine func(line string, command *os.Process), args ...string) (report assessment.Report, progress string, code int) {
	c.Helper()
	cmd := c.QuorateCommand(append([]string{"validate", "--category", "storage", "-o", "json"}, args...)...)
	var out bytes.Buffer
	cmd.Stdout = &out
	stderr, err := cmd.StderrPipe()
	c.Must(err)
	c.Must(cmd.Start())
	for lines := bufio.NewScanner(stderr); lines.Scan(); {
		progress += lines.Text() + "\n"
		if onLine != nil {
			onLine(lines.Text(), cmd.Process)
		}
	}
	_ = cmd.Wait() // the exit code is returned
	c.Logf("validate %v:\n%s", args, progress)
	if out.Len() > 0 {
		c.Must(json.Unmarshal(out.Bytes(), &report))
	}
	return report, progress, cmd.ProcessState.ExitCode()
}

// once returns an onLine that stops the command at the first line with the text, calls f, and lets the command continue.
func once(t *testing.T, text string, f func(*os.Process)) func(string, *os.Process) {
	done := false
	return func(line string, command *os.Process) {
		if !done && strings.Contains(line, text) {
			done = true
			beside.Must(t, command.Signal(syscall.SIGSTOP))
			f(command)
			beside.Must(t, command.Signal(syscall.SIGCONT))
		}
	}
}

func wantFinding(t *testing.T, r assessment.Report, check string, result v1alpha1.ValidationResult, text string) {
	t.Helper()
	for _, f := range r.Findings {
		if strings.HasPrefix(f.Check, check) && f.Result == result && strings.Contains(f.Message, text) {
			return
		}
	}
	t.Errorf("no finding %s with %s and %q in %+v", check, result, text, r.Findings)
}

// reservations reads the free disk's state from the array.
func reservations(c *e2etest.Test) reservation.Status {
	c.Helper()
	pid, err := c.PID("node-a")
	c.Must(err)
	device, err := reservation.OpenFile(fmt.Sprintf("/proc/%d/root%s", pid, freeDisk), "node-a")
	c.Must(err)
	status, err := device.ReadStatus(c.Ctx)
	c.Must(err)
	return status
}

// wantRestored checks that the free disk is blank and has no keys, and that the nodes have no request.
func wantRestored(c *e2etest.Test, nodes ...string) {
	c.Helper()
	if state := reservations(c); len(state.Keys) > 0 {
		c.Errorf("keys are left on the disk: %+v", state)
	}
	if content, err := os.ReadFile(c.Backing(freeNumber)); err != nil || bytes.Count(content, []byte{0}) != len(content) {
		c.Errorf("the disk is not blank again (%v)", err)
	}
	for _, name := range nodes {
		if request, found := c.Node(name).Annotations[v1alpha1.StorageTestAnnotation]; found {
			c.Errorf("%s still has the request %s", name, request)
		}
	}
}

func TestEveryPair(t *testing.T) {
	c := bed.Begin(t)
	before := reservations(c)
	report, _, _ := validate(c, nil, "--storage", freeDisk)
	for _, owner := range c.Hosts {
		for _, successor := range c.Hosts {
			if owner != successor {
				wantFinding(t, report, "Takeover "+owner+" to "+successor, v1alpha1.ValidationPass, "refused the writes")
			}
		}
	}
	// Each of the six pairs sends at least three registrations, two preempts and a clear.
	if after := reservations(c); after.Generation < before.Generation+6*6 {
		t.Errorf("the array has seen too few commands: generation %d, then %d", before.Generation, after.Generation)
	}
	wantRestored(c, c.Hosts...)
}

func TestRefusals(t *testing.T) {
	c := bed.Begin(t)
	c.RunOnAll("truncate -s 16M /tmp/local.img && ln -sf /array/disk-1.img /tmp/alias && ln -sf " + freeDisk + " /tmp/mixed")
	c.Host("node-a").Run("echo data | dd of=/array/disk-6.img conv=notrunc")
	c.Host("node-b").Exec("ln", "-sf", "/array/disk-7.img", "/tmp/mixed")
	for disk, text := range map[string]string{
		"/array/disk-1.img": "is used by Resource demo/",
		"/tmp/alias":        "is used by Resource demo/",
		"/array/disk-6.img": "is not blank",
		"/tmp/local.img":    "does not enforce reservations",
		"/tmp/mixed":        "not the same disk",
	} {
		report, _, code := validate(c, nil, "--storage", disk, "--storage-nodes", "node-a,node-b")
		wantFinding(t, report, "", v1alpha1.ValidationFail, text)
		if code != 1 {
			t.Errorf("%s: exit code %d, want 1", disk, code)
		}
	}
	if _, progress, code := validate(c, nil, "--storage", freeDisk, "--storage-nodes", "node-a"); code != 1 || !strings.Contains(progress, "at least two nodes") {
		t.Errorf("one node: exit code %d", code)
	}
	if out, err := c.Exec(c.Ctx, "node-a", "head", "-c", "4", "/array/disk-6.img"); err != nil || out != "data" {
		t.Errorf("the refused disk now begins with %q (%v)", out, err)
	}
	wantRestored(c, c.Hosts...)
}

func TestInterrupt(t *testing.T) {
	c := bed.Begin(t)
	interrupt := once(t, "node-a reserves", func(command *os.Process) { c.Must(command.Signal(os.Interrupt)) })
	report, _, code := validate(c, interrupt, "--storage", freeDisk)
	wantFinding(t, report, "Takeover", v1alpha1.ValidationUnknown, "interrupted")
	if code != 2 {
		t.Errorf("exit code %d, want 2", code)
	}
	wantRestored(c, c.Hosts...)
}

// TestHolderDies cuts the power of the host that holds the disk. Its peer cleans up, and the test can run again when the host is back.
func TestHolderDies(t *testing.T) {
	c := bed.Begin(t)
	kill := once(t, "node-c preempts the holder", func(*os.Process) {
		c.PowerCut("node-c")
	})
	report, _, _ := validate(c, kill, "--storage", freeDisk, "--storage-nodes", "node-b,node-c", "--storage-timeout", "15s")
	wantFinding(t, report, "TestCleanup", v1alpha1.ValidationUnknown, "node-c has not confirmed")
	wantRestored(c, "node-b")
	c.RepairLab()
	c.AwaitNode("node-c", "confirms its cleanup", func(n *v1alpha1.Node) bool {
		result := n.Status.Agent.StorageTest
		return result != nil && !result.Active && n.Status.State == v1alpha1.NodeUp
	})
	report, _, _ = validate(c, nil, "--storage", freeDisk, "--storage-nodes", "node-b,node-c")
	wantFinding(t, report, "Takeover node-c to node-b", v1alpha1.ValidationPass, "")
	wantRestored(c, c.Hosts...)
}
