package validatestorage

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/assessment"
	"github.com/quorate/quorate/pkg/reservation"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

const (
	freeNumber = 5
	freeDisk   = "/array/disk-5.img"
)

var (
	bed  *beside.Bed
	must = beside.Must
)

func TestMain(m *testing.M) {
	o := lab.Options{Name: "disktest", Hosts: 3}
	os.Exit(beside.Main(m, o, "../../../../config/samples/demo", func(ctx context.Context, b *beside.Bed) error {
		bed = b
		return b.Home(ctx, beside.Shop, beside.News)
	}))
}

// validate runs the command. It calls onLine, if not nil, for each line of progress.
func validate(t *testing.T, onLine func(line string, command *os.Process), args ...string) (report assessment.Report, progress string, code int) {
	t.Helper()
	c := exec.CommandContext(t.Context(), filepath.Join(os.Getenv("QUORATE_BIN"), "kubectl-quorate"),
		append([]string{"validate", "--category", "storage", "-o", "json"}, args...)...)
	c.Env = append(os.Environ(), "KUBECONFIG="+bed.Kubeconfig())
	var out bytes.Buffer
	c.Stdout = &out
	stderr, err := c.StderrPipe()
	must(t, err)
	must(t, c.Start())
	for lines := bufio.NewScanner(stderr); lines.Scan(); {
		progress += lines.Text() + "\n"
		if onLine != nil {
			onLine(lines.Text(), c.Process)
		}
	}
	_ = c.Wait() // the exit code is returned
	t.Logf("validate %v:\n%s", args, progress)
	if out.Len() > 0 {
		must(t, json.Unmarshal(out.Bytes(), &report))
	}
	return report, progress, c.ProcessState.ExitCode()
}

// once returns an onLine that stops the command at the first line with the text, calls f, and lets the command continue.
func once(t *testing.T, text string, f func(*os.Process)) func(string, *os.Process) {
	done := false
	return func(line string, command *os.Process) {
		if !done && strings.Contains(line, text) {
			done = true
			must(t, command.Signal(syscall.SIGSTOP))
			f(command)
			must(t, command.Signal(syscall.SIGCONT))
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
func reservations(t *testing.T, ctx context.Context) reservation.Status {
	t.Helper()
	pid, err := bed.PID("node-a")
	must(t, err)
	device, err := reservation.OpenFile(fmt.Sprintf("/proc/%d/root%s", pid, freeDisk), "node-a")
	must(t, err)
	status, err := device.ReadStatus(ctx)
	must(t, err)
	return status
}

// wantRestored checks that the free disk is blank and has no keys, and that the nodes have no request.
func wantRestored(t *testing.T, ctx context.Context, nodes ...string) {
	t.Helper()
	if state := reservations(t, ctx); len(state.Keys) > 0 {
		t.Errorf("keys are left on the disk: %+v", state)
	}
	if content, err := os.ReadFile(bed.Backing(freeNumber)); err != nil || bytes.Count(content, []byte{0}) != len(content) {
		t.Errorf("the disk is not blank again (%v)", err)
	}
	for _, name := range nodes {
		n := &v1alpha1.Node{}
		must(t, bed.Cluster.Get(ctx, client.ObjectKey{Name: name}, n))
		if request, found := n.Annotations[v1alpha1.StorageTestAnnotation]; found {
			t.Errorf("%s still has the request %s", name, request)
		}
	}
}

func TestEveryPair(t *testing.T) {
	ctx := bed.Begin(t)
	before := reservations(t, ctx)
	report, _, _ := validate(t, nil, "--storage", freeDisk)
	for _, owner := range bed.Hosts {
		for _, successor := range bed.Hosts {
			if owner != successor {
				wantFinding(t, report, "Takeover "+owner+" to "+successor, v1alpha1.ValidationPass, "refused the writes")
			}
		}
	}
	// Each of the six pairs sends at least three registrations, two preempts and a clear.
	if after := reservations(t, ctx); after.Generation < before.Generation+6*6 {
		t.Errorf("the array has seen too few commands: generation %d, then %d", before.Generation, after.Generation)
	}
	wantRestored(t, ctx, bed.Hosts...)
}

func TestRefusals(t *testing.T) {
	ctx := bed.Begin(t)
	for _, host := range bed.Hosts {
		_, err := bed.Exec(ctx, host, "sh", "-c", "truncate -s 16M /tmp/local.img && ln -sf /array/disk-1.img /tmp/alias && ln -sf "+freeDisk+" /tmp/mixed")
		must(t, err)
	}
	_, err := bed.Exec(ctx, "node-a", "sh", "-c", "echo data | dd of=/array/disk-6.img conv=notrunc")
	must(t, err)
	_, err = bed.Exec(ctx, "node-b", "ln", "-sf", "/array/disk-7.img", "/tmp/mixed")
	must(t, err)
	for disk, text := range map[string]string{
		"/array/disk-1.img": "is used by Resource demo/",
		"/tmp/alias":        "is used by Resource demo/",
		"/array/disk-6.img": "is not blank",
		"/tmp/local.img":    "does not enforce reservations",
		"/tmp/mixed":        "not the same disk",
	} {
		report, _, code := validate(t, nil, "--storage", disk, "--storage-nodes", "node-a,node-b")
		wantFinding(t, report, "", v1alpha1.ValidationFail, text)
		if code != 1 {
			t.Errorf("%s: exit code %d, want 1", disk, code)
		}
	}
	if _, progress, code := validate(t, nil, "--storage", freeDisk, "--storage-nodes", "node-a"); code != 1 || !strings.Contains(progress, "at least two nodes") {
		t.Errorf("one node: exit code %d", code)
	}
	if out, err := bed.Exec(ctx, "node-a", "head", "-c", "4", "/array/disk-6.img"); err != nil || out != "data" {
		t.Errorf("the refused disk now begins with %q (%v)", out, err)
	}
	wantRestored(t, ctx, bed.Hosts...)
}

func TestInterrupt(t *testing.T) {
	ctx := bed.Begin(t)
	interrupt := once(t, "node-a reserves", func(command *os.Process) { must(t, command.Signal(os.Interrupt)) })
	report, _, code := validate(t, interrupt, "--storage", freeDisk)
	wantFinding(t, report, "Takeover", v1alpha1.ValidationUnknown, "interrupted")
	if code != 2 {
		t.Errorf("exit code %d, want 2", code)
	}
	wantRestored(t, ctx, bed.Hosts...)
}

// TestHolderDies cuts the power of the host that holds the disk. Its peer cleans up, and the test can run again when the host is back.
func TestHolderDies(t *testing.T) {
	ctx := bed.Begin(t)
	kill := once(t, "node-c preempts the holder", func(*os.Process) {
		_, err := bed.Kill(ctx, "node-c")
		must(t, err)
	})
	report, _, _ := validate(t, kill, "--storage", freeDisk, "--storage-nodes", "node-b,node-c", "--storage-timeout", "15s")
	wantFinding(t, report, "TestCleanup", v1alpha1.ValidationUnknown, "node-c has not confirmed")
	wantRestored(t, ctx, "node-b")
	must(t, bed.Repair(ctx))
	must(t, observe.Wait(ctx, beside.Recovery, "node-c confirms its cleanup", func(ctx context.Context) (bool, string, error) {
		n := &v1alpha1.Node{}
		if err := bed.Cluster.Get(ctx, client.ObjectKey{Name: "node-c"}, n); err != nil || n.Status.Agent == nil {
			return false, "no report", err
		}
		result := n.Status.Agent.StorageTest
		return result != nil && !result.Active && n.Status.State == v1alpha1.NodeUp, fmt.Sprint(result), nil
	}))
	report, _, _ = validate(t, nil, "--storage", freeDisk, "--storage-nodes", "node-b,node-c")
	wantFinding(t, report, "Takeover node-c to node-b", v1alpha1.ValidationPass, "")
	wantRestored(t, ctx, bed.Hosts...)
}
