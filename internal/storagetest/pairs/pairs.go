// Package pairs directs a storage test between each pair of hosts, over any transport, and collects its findings.
package pairs

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/printable"
	"github.com/quorate/quorate/internal/storagetest"
	"github.com/quorate/quorate/pkg/assessment"
	"github.com/quorate/quorate/pkg/snapshot"
)

// Hosts carries the steps of a storage test to the nodes.
type Hosts interface {
	// Ask has a node carry out a step. A node that does not answer yields the result Unknown.
	Ask(ctx context.Context, node string, step storagetest.Step) v1alpha1.AgentStorageTest
	// Release has a node clean up if it may have anything to clean, and withdraws the request once the node has confirmed that.
	Release(ctx context.Context, node string) error
}

// Test is one run of the storage test.
type Test struct {
	Device string
	Nodes  []string
	// Cluster has the disks that the agents report for Resources.
	Cluster  []*v1alpha1.Node
	Hosts    Hosts
	Progress io.Writer
	// Remedy says how the test's keys are removed if a node has not confirmed its cleanup.
	Remedy string
	// DuringWrites makes each takeover happen while the owner writes.
	DuringWrites bool

	findings []assessment.Finding
}

// Run tests each ordered pair of nodes. It goes on after a pair that fails, and stops at one that cannot be tested.
func (t *Test) Run(ctx context.Context) []assessment.Finding {
	t.findings = nil
	if !t.inspectAll(ctx) {
		return t.findings
	}
	left := len(t.Nodes) * (len(t.Nodes) - 1)
	for _, owner := range t.Nodes {
		for _, successor := range t.Nodes {
			if owner == successor {
				continue
			}
			left--
			if !t.testPair(ctx, owner, successor) {
				if left > 0 {
					t.note("Takeover", v1alpha1.ValidationUnknown, nil, "the test stopped; pairs of nodes not tested: %d", left)
				}
				return t.findings
			}
		}
	}
	return t.findings
}

// Inspect only checks that every node sees the same free disk. It writes nothing to the disk.
func (t *Test) Inspect(ctx context.Context) []assessment.Finding {
	t.findings = nil
	t.inspectAll(ctx)
	return t.findings
}

// inspectAll reports whether every node sees the same free disk. Nothing is written before that is known.
func (t *Test) inspectAll(ctx context.Context) bool {
	const check = "TestDisk"
	byDisk := map[string][]string{}
	var disks []string
	for _, node := range t.Nodes {
		answer := t.ask(ctx, storagetest.Action[string]{Host: node, Step: storagetest.Inspect, Title: "inspects " + t.Device})
		t.release(ctx, node)
		switch {
		case answer.Result != v1alpha1.ValidationPass:
			t.note(check, answer.Result, []string{node}, "%s: %s", node, answer.Message)
		case t.usedByResource(answer.Identity):
			t.note(check, v1alpha1.ValidationFail, []string{node}, "%s: a Resource uses %s under another name: name a free disk", node, t.Device)
		default:
			disk := strings.TrimSpace(fmt.Sprintf("%s (%d bytes)", answer.Identity, answer.SizeBytes))
			if byDisk[disk] == nil {
				disks = append(disks, disk)
			}
			byDisk[disk] = append(byDisk[disk], node)
		}
		if ctx.Err() != nil {
			break
		}
	}
	if len(disks) > 1 {
		for i, disk := range disks {
			disks[i] = disk + " on " + strings.Join(byDisk[disk], ", ")
		}
		t.note(check, v1alpha1.ValidationFail, t.Nodes, "%s is not the same disk on all nodes: %s; use its name in /dev/disk/by-id",
			t.Device, strings.Join(disks, "; "))
	}
	if ctx.Err() != nil && len(t.findings) == 0 {
		t.note(check, v1alpha1.ValidationUnknown, nil, "the test was interrupted")
	}
	if len(t.findings) > 0 {
		return false
	}
	t.note(check, v1alpha1.ValidationPass, t.Nodes, "%s is free on all nodes", t.Device)
	return true
}

func (t *Test) usedByResource(identity string) bool {
	return identity != "" && slices.ContainsFunc(t.Cluster, func(n *v1alpha1.Node) bool {
		return n.Status.Agent != nil && snapshot.HasDisk(n.Status.Agent.Disks, identity)
	})
}

// testPair has successor take the disk from owner, and reports whether the test may go on.
func (t *Test) testPair(ctx context.Context, owner, successor string) bool {
	check, nodes := "Takeover "+owner+" to "+successor, []string{owner, successor}
	_, _ = fmt.Fprintf(t.Progress, "%s:\n", check)
	result, message := v1alpha1.ValidationPass, successor+" took the disk from "+owner+", and the disk refused the writes of the fenced host"
	steps := storagetest.Takeover(owner, successor)
	if t.DuringWrites {
		steps = storagetest.TakeoverDuringWrites(owner, successor)
	}
	var last string
	for _, s := range steps {
		last = s.Host
		answer := t.ask(ctx, s)
		if answer.Result == v1alpha1.ValidationPass {
			continue
		}
		result, message = answer.Result, fmt.Sprintf("when %s %s: %s", s.Host, s.Title, answer.Message)
		if answer.Result != v1alpha1.ValidationWarning {
			break
		}
	}
	t.note(check, result, nodes, "%s", message)
	verdict := len(t.findings) - 1
	unconfirmed := t.release(ctx, nodes...)

	// A host that leaves the test removes the reservation. The other host's next step then fails on a sound disk too.
	partnerLeft := slices.ContainsFunc(unconfirmed, func(node string) bool { return node != last })
	if result == v1alpha1.ValidationFail && partnerLeft {
		t.findings[verdict].Result = v1alpha1.ValidationUnknown
		t.findings[verdict].Message = "repeat the test, because the other host may have left it before this result: " + t.findings[verdict].Message
	}
	return len(unconfirmed) == 0 && result != v1alpha1.ValidationUnknown
}

func (t *Test) ask(ctx context.Context, s storagetest.Action[string]) v1alpha1.AgentStorageTest {
	answer := t.Hosts.Ask(ctx, s.Host, s.Step)
	detail := ": " + printable.Text(answer.Message)
	if s.Step == storagetest.Inspect && answer.Result != v1alpha1.ValidationPass {
		detail = "" // the report gives the reason for a refusal
	}
	_, _ = fmt.Fprintf(t.Progress, "  %-8s %s %s%s\n", strings.ToUpper(string(answer.Result)), s.Host, s.Title, detail)
	return answer
}

// release cleans up on the nodes, even after an interrupt, and returns those that have not confirmed it.
func (t *Test) release(ctx context.Context, nodes ...string) (unconfirmed []string) {
	for _, node := range nodes {
		if err := t.Hosts.Release(context.WithoutCancel(ctx), node); err != nil {
			unconfirmed = append(unconfirmed, node)
			t.note("TestCleanup", v1alpha1.ValidationUnknown, []string{node},
				"%s has not confirmed its cleanup (%v); %s", node, err, t.Remedy)
		}
	}
	return unconfirmed
}

func (t *Test) note(check string, result v1alpha1.ValidationResult, nodes []string, format string, args ...any) {
	finding := assessment.Finding{Category: v1alpha1.ValidationStorage, Check: check, Result: result, Message: printable.Text(fmt.Sprintf(format, args...))}
	for _, node := range nodes {
		finding.Objects = append(finding.Objects, "Node/"+node)
	}
	t.findings = append(t.findings, finding)
}
