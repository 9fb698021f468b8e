package pairs

import (
	"context"
	"io"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/storagetest"
	"github.com/quorate/quorate/pkg/assessment"
)

// scriptedAgents pass every step that change leaves alone.
type scriptedAgents struct {
	change   func(node string, step storagetest.Step, answer *v1alpha1.AgentStorageTest)
	open     map[string]bool
	reserves int
	// silent is a node that confirms no cleanup once the disk has been reserved.
	silent string
}

func (a *scriptedAgents) Ask(_ context.Context, node string, step storagetest.Step) v1alpha1.AgentStorageTest {
	a.open[node] = true
	if step == storagetest.Reserve {
		a.reserves++
	}
	answer := v1alpha1.AgentStorageTest{Result: v1alpha1.ValidationPass, Identity: "naa.1", SizeBytes: 1 << 30}
	a.change(node, step, &answer)
	return answer
}

func (a *scriptedAgents) Release(_ context.Context, node string) error {
	if node == a.silent && a.reserves > 0 {
		return io.EOF
	}
	delete(a.open, node)
	return nil
}

func TestStorageTest(t *testing.T) {
	type answer = v1alpha1.AgentStorageTest
	on := func(where string, when storagetest.Step, f func(*answer)) func(string, storagetest.Step, *answer) {
		return func(node string, step storagetest.Step, a *answer) {
			if node == where && step == when {
				f(a)
			}
		}
	}
	result := func(r v1alpha1.ValidationResult) func(*answer) {
		return func(a *answer) { a.Result, a.Message = r, "cause" }
	}
	for name, tc := range map[string]struct {
		change   func(string, storagetest.Step, *answer)
		reserves int
		summary  string
		first    string
	}{
		"healthy":   {on("", "", nil), 6, "0 failed, 0 unknown, 0 warnings, 7 passed", "is free"},
		"not free":  {on("c", storagetest.Inspect, result(v1alpha1.ValidationFail)), 0, "1 failed, 0 unknown, 0 warnings, 0 passed", "c: cause"},
		"different": {on("c", storagetest.Inspect, func(a *answer) { a.Identity = "naa.2" }), 0, "1 failed", "naa.2 (1073741824 bytes) on c"},
		"alias":     {on("c", storagetest.Inspect, func(a *answer) { a.Identity = "naa.used" }), 0, "1 failed", "under another name"},
		"one host is not fenced": {
			on("c", storagetest.WriteRefused, result(v1alpha1.ValidationFail)), 6,
			"4 failed, 0 unknown, 0 warnings, 3 passed", "when c writes without a registration: cause",
		},
		"a warning": {on("a", storagetest.Reserve, result(v1alpha1.ValidationWarning)), 6, "0 failed, 0 unknown, 2 warnings, 5 passed", "when a reserves"},
		"an error":  {on("c", storagetest.Preempt, result(v1alpha1.ValidationUnknown)), 2, "0 failed, 2 unknown, 0 warnings, 2 passed", "when c preempts"},
	} {
		t.Run(name, func(t *testing.T) {
			agents := &scriptedAgents{change: tc.change, open: map[string]bool{}}
			other := &v1alpha1.Node{Status: v1alpha1.NodeStatus{Agent: &v1alpha1.AgentStatus{Disks: []v1alpha1.AgentDisk{{Identity: "naa.used"}}}}}
			test := &Test{Device: "/dev/x", Nodes: []string{"a", "b", "c"}, Cluster: []*v1alpha1.Node{other}, Hosts: agents, Progress: io.Discard}
			var r assessment.Report
			r.Add(test.Run(t.Context())...)
			if !strings.HasPrefix(r.Summary(), tc.summary) || !strings.Contains(r.Findings[0].Message, tc.first) {
				t.Errorf("%s: %+v", r.Summary(), r.Findings)
			}
			if agents.reserves != tc.reserves || len(agents.open) > 0 {
				t.Errorf("%d reservations, want %d; not released: %v", agents.reserves, tc.reserves, agents.open)
			}
		})
	}
}

// The disk accepts b's write although a has reserved it. That proves a defect only if a still held the reservation.
func TestAcceptedWriteCountsOnlyIfTheHolderHasStayed(t *testing.T) {
	acceptWrites := func(_ string, step storagetest.Step, a *v1alpha1.AgentStorageTest) {
		if step == storagetest.WriteRefused {
			a.Result = v1alpha1.ValidationFail
		}
	}

	for silent, want := range map[string]v1alpha1.ValidationResult{"a": v1alpha1.ValidationUnknown, "b": v1alpha1.ValidationFail} {
		agents := &scriptedAgents{change: acceptWrites, open: map[string]bool{}, silent: silent}
		test := &Test{Device: "/dev/x", Nodes: []string{"a", "b"}, Hosts: agents, Progress: io.Discard}
		var r assessment.Report
		r.Add(test.Run(t.Context())...)
		if r.Result != want {
			t.Errorf("%s has left: got %s, want %s: %+v", silent, r.Result, want, r.Findings)
		}
	}
}

func TestRefusalIsPrintedOnce(t *testing.T) {
	agents := &scriptedAgents{open: map[string]bool{}, change: func(_ string, _ storagetest.Step, a *v1alpha1.AgentStorageTest) {
		a.Result, a.Message = v1alpha1.ValidationFail, "is not blank"
	}}
	var out strings.Builder
	test := &Test{Device: "/dev/x", Nodes: []string{"a", "b"}, Hosts: agents, Progress: &out}
	for _, f := range test.Run(t.Context()) {
		out.WriteString(f.Message + "\n")
	}
	if strings.Count(out.String(), "is not blank") != 2 {
		t.Errorf("want one refusal for each of two nodes:\n%s", &out)
	}
}
