package ocf

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/internal/restarttest"
)

// slowly is an agent that waits at a gate before it does the rest of an action.
func slowly(gates map[string]*restarttest.Gate) string {
	script := ""
	for action, gate := range gates {
		script += fmt.Sprintf("if [ $1 = %s ]; then %s; fi\n", action, gate.Script())
	}
	return script
}

func TestAgentRestartsDuringStartAndStop(t *testing.T) {
	t.Parallel()
	start, stop := restarttest.NewGate(t), restarttest.NewGate(t)
	state := filepath.Join(t.TempDir(), "state")
	root := ours(t, map[string]string{"slow": slowly(map[string]*restarttest.Gate{"start": start, "stop": stop}) + daemon}).root
	inst := instance(t, "test", "slow", "state="+state)
	online := func(ctx context.Context) error { return (&Type{root: root}).Online(ctx, inst) }
	offline := func(ctx context.Context) error { return (&Type{root: root}).Offline(ctx, inst) }
	start.Interrupt(online)
	if err := (&Type{root: root}).Adopt(t.Context(), inst); err == nil || !start.Waiting() {
		t.Fatalf("Adopt() = %v during the start", err)
	}
	inst.Resumed = true
	must(t, start.Resume(online))
	service := pidIn(t, state)
	must(t, online(t.Context())) // once more, while the monitor waits for a probe
	if !alive(service) {
		t.Error("the service was restarted")
	}
	inst.Resumed = false
	stop.Interrupt(offline)
	inst.Resumed = true
	must(t, stop.Resume(offline))
	if left, _ := filepath.Glob(inst.CgroupRoot + "/ocf*"); len(left) > 0 || alive(service) {
		t.Errorf("the service or the cgroups %v are left", left)
	}
}

func TestResumedStartReportsItsReason(t *testing.T) {
	t.Parallel()
	gate := restarttest.NewGate(t)
	typ := ours(t, map[string]string{"slow": "if [ $1 = start ]; then echo ocf-exit-reason:no licence; " + gate.Script() + "; exit 6; fi" + daemon})
	inst := instance(t, "test", "slow", "state="+filepath.Join(t.TempDir(), "state"))
	online := func(ctx context.Context) error { return typ.Online(ctx, inst) }
	gate.Interrupt(online)
	inst.Resumed = true
	if err := gate.Resume(online); err == nil || !strings.Contains(err.Error(), "no licence") {
		t.Errorf("Online() = %v", err)
	}
	noCgroup(t, inst)
}

func TestTerminateKillsAnInterruptedStart(t *testing.T) {
	t.Parallel()
	gate := restarttest.NewGate(t)
	typ := ours(t, map[string]string{"slow": slowly(map[string]*restarttest.Gate{"start": gate}) + daemon})
	inst := instance(t, "test", "slow", "state="+filepath.Join(t.TempDir(), "state"))
	gate.Interrupt(func(ctx context.Context) error { return typ.Online(ctx, inst) })
	must(t, (&Type{root: typ.root}).Terminate(t.Context(), inst))
	noCgroup(t, inst)
}

// slowPair has an agent that waits at the gate in an action, and then calls a stand-in.
func slowPair(t *testing.T, action string) (*pair, *restarttest.Gate) {
	p, gate := newPair(t), restarttest.NewGate(t)
	wait := fmt.Sprintf("if [ $1 = %s ]; then %s; crm_master -l reboot -v 11 || exit 1; fi\nevent=", action, gate.Script())
	writeScript(t, filepath.Join(p.types["a"].root, "resource.d/test/db"), strings.Replace(replicated, "event=", wait, 1))
	return p, gate
}

// byNewAgent returns a call that a new agent makes on node a.
func (p *pair) byNewAgent(call func(*Type, context.Context, *resourcetype.Instance, resourcetype.Goal) error) func(context.Context) error {
	return func(ctx context.Context) error {
		p.types["a"] = &Type{root: p.types["a"].root}
		return call(p.types["a"], ctx, p.insts["a"], p.goal("a", true))
	}
}

func TestAgentRestartsDuringAPromotion(t *testing.T) {
	t.Parallel()
	p, gate := slowPair(t, "promote")
	gate.Interrupt(p.byNewAgent((*Type).Promote))
	if binary, _ := os.Readlink(p.insts["a"].RunDir + "/ocf-clones/a/binary"); strings.HasSuffix(binary, "/exe") {
		t.Errorf("the stand-ins lead to %s, which ends with the agent", binary)
	}
	must(t, gate.Resume(p.byNewAgent((*Type).Promote)))
	p.wantLog("a:pre-promote b:pre-promote", "a:promote", "a:post-promote")
	if s := p.reconcile("a", true); s.Role != v1alpha1.RolePrimary || s.Score != 11 {
		t.Errorf("after the promotion: %+v", s)
	}
}

func TestAgentRestartsDuringADemotion(t *testing.T) {
	t.Parallel()
	p, gate := slowPair(t, "demote")
	must(t, p.promote("a"))
	gate.Interrupt(p.byNewAgent((*Type).Demote))
	must(t, gate.Resume(p.byNewAgent((*Type).Demote)))
	p.wantLog("a:pre-promote b:pre-promote", "a:promote", "a:post-promote", "a:pre-demote b:pre-demote", "a:demote", "a:post-demote b:post-demote")
}

func TestTerminateKillsAnInterruptedPromotion(t *testing.T) {
	t.Parallel()
	p, gate := slowPair(t, "promote")
	gate.Interrupt(p.byNewAgent((*Type).Promote))
	must(t, (&Type{root: p.types["a"].root}).Terminate(t.Context(), p.insts["a"]))
	if gate.Waiting() {
		t.Error("the promote action goes on")
	}
}
