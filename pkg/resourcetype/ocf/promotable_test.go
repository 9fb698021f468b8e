package ocf

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/crm/standin"
	"github.com/quorate/quorate/internal/testsupport/frozen"
	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/ocf"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// The stand-in commands are links to the running binary.
func init() { standin.Main() }

// replicated keeps monitor's exit code in a file, and logs its other actions. It reports both roles as degraded. Like pgsqlms, it
// refuses a promotion if another instance has published a better position.
const replicated = `#!/bin/sh
state=$OCF_RESKEY_state/$QUORATE_NODE
case $1 in
meta-data) echo '<resource-agent name="db"><parameters><parameter name="state"/></parameters>
  <actions><action name="promote"/><action name="demote"/><action name="notify"/></actions></resource-agent>'; exit;;
monitor) [ -e $state ] || exit 7; read code < $state; exit $code;;
esac
event=${OCF_RESKEY_CRM_meta_notify_type:+$OCF_RESKEY_CRM_meta_notify_type-}${OCF_RESKEY_CRM_meta_notify_operation:-$1}
echo "$QUORATE_NODE:$event" >> $OCF_RESKEY_state/log
case $event in
start) echo 190 > $state; setsid sleep 1000 & crm_master -l reboot -v 10;;
stop) rm -f $state;;
demote) echo 190 > $state;;
pre-promote) [ ! -e $state.ahead ] || $HA_SBIN_DIR/attrd_updater -p -n ahead -U yes;;
promote)
  echo "$OCF_RESKEY_CRM_meta_notify_demote_uname" > $state.after
  if [ $QUORATE_NODE = a ] && attrd_updater -n ahead -Q -N b; then crm_master -l reboot -N b -v 20; exit 1; fi
  echo 191 > $state;;
esac
`

// pair is a resource on the nodes a and b, which call each other directly.
type pair struct {
	t     *testing.T
	dir   string
	types map[string]*Type
	insts map[string]*resourcetype.Instance
	// down is a node that is out of the view.
	down string
}

func promotableInstance(t *testing.T, provider, agent string, parameters ...string) *resourcetype.Instance {
	t.Helper()
	inst := instance(t, provider, agent, parameters...)
	var spec v1alpha1.ResourceSpec
	must(t, json.Unmarshal(inst.Spec, &spec))
	spec.OCF.Promotable = &v1alpha1.OCFPromotable{Failover: v1alpha1.OCFFailoverTrustScores}
	inst.Spec, _ = json.Marshal(spec)
	return inst
}

func withAgent(t *testing.T, script string) string {
	t.Helper()
	agent := ocf.Agent{Root: t.TempDir(), Provider: "test", Name: "db"}
	must(t, os.MkdirAll(filepath.Dir(agent.Path()), 0o755))
	writeScript(t, agent.Path(), script)
	return agent.Root
}

func newPair(t *testing.T) *pair {
	t.Helper()
	p := &pair{t: t, dir: t.TempDir(), types: map[string]*Type{}, insts: map[string]*resourcetype.Instance{}}
	root := withAgent(t, replicated)
	for _, node := range []string{"a", "b"} {
		inst := promotableInstance(t, "test", "db", "state="+p.dir)
		inst.NodeName, inst.Resource.UID = node, node
		p.types[node], p.insts[node] = &Type{root: root}, inst
	}
	p.reconcile("a", false)
	p.reconcile("b", false)
	p.wantLog("a:start a:post-start a:pre-start b:start", "a:post-start b:post-start")
	return p
}

func (p *pair) goal(node string, promoted bool) resourcetype.Goal {
	g := resourcetype.Goal{Promoted: promoted, Wake: func() {}, Call: func(ctx context.Context, to string, request []byte) ([]byte, error) {
		return p.types[to].Serve(ctx, p.insts[to], p.goal(to, false), node, request)
	}}
	for n, name := range []string{"a", "b"} {
		g.Peers = append(g.Peers, resourcetype.Peer{Name: name, ID: model.NodeID(n + 1), Up: name != p.down})
	}
	return g
}

func (p *pair) reconcile(node string, promoted bool) resourcetype.InstanceState {
	p.t.Helper()
	state, err := p.types[node].Reconcile(p.t.Context(), p.insts[node], p.goal(node, promoted))
	must(p.t, err)
	return state
}

func (p *pair) promote(node string) error {
	return p.types[node].Promote(p.t.Context(), p.insts[node], p.goal(node, true))
}

// wantLog checks and empties the log. The steps follow each other, but the events of one step may have any order.
func (p *pair) wantLog(steps ...string) {
	p.t.Helper()
	raw, _ := os.ReadFile(filepath.Join(p.dir, "log"))
	_ = os.Remove(filepath.Join(p.dir, "log"))
	got := strings.Fields(string(raw))
	var want []string
	for _, step := range steps {
		events := slices.Sorted(slices.Values(strings.Fields(step)))
		slices.Sort(got[min(len(want), len(got)):min(len(want)+len(events), len(got))])
		want = append(want, events...)
	}
	if !slices.Equal(got, want) {
		p.t.Fatalf("the actions are %q, want %q", got, want)
	}
}

func TestPromotableLifeCycle(t *testing.T) {
	t.Parallel()
	p := newPair(t)
	if s := p.reconcile("a", false); !s.Ready || !s.Elected || s.Score != 10 || s.Role != v1alpha1.RoleReplica {
		t.Fatalf("before the first promotion: %+v", s)
	}
	must(t, p.promote("a"))
	must(t, p.types["a"].IsAlive(t.Context(), p.insts["a"]))
	p.wantLog("a:pre-promote b:pre-promote", "a:promote", "a:post-promote")
	if s := p.reconcile("a", true); s.Role != v1alpha1.RolePrimary || s.Replicas["b"] != resourcetype.ReplicaBehind {
		t.Fatalf("before b has been notified: %+v", s)
	}
	if s := p.reconcile("b", false); !s.Ready || s.Elected {
		t.Fatalf("the replica: %+v", s)
	}
	p.reconcile("b", false)
	p.wantLog("b:post-promote")
	if s := p.reconcile("a", true); s.Replicas["b"] != resourcetype.ReplicaInSync {
		t.Fatalf("after b has been notified: %+v", s)
	}

	must(t, p.types["a"].Demote(t.Context(), p.insts["a"], p.goal("a", true)))
	p.wantLog("a:pre-demote b:pre-demote", "a:demote", "a:post-demote b:post-demote")
	if p.types["a"].IsAlive(t.Context(), p.insts["a"]) == nil {
		t.Error("a demoted instance passes the health check of the promoted role")
	}
	must(t, p.promote("b"))
	p.wantLog("a:pre-promote b:pre-promote", "b:promote", "b:post-promote")
	if raw, _ := os.ReadFile(filepath.Join(p.dir, "b.after")); string(raw) != "a\n" {
		t.Errorf("the switchover names %q as demoted", raw)
	}

	// The guardian has only the spec. It kills the primary, and spares the replica.
	for _, node := range []string{"a", "b"} {
		must(t, (&Type{root: p.types[node].root}).Terminate(t.Context(), p.insts[node]))
	}
	noCgroup(t, p.insts["b"])
	p.wantLog("b:stop")
	p.down = "b"
	must(t, p.types["a"].StopInstance(t.Context(), p.insts["a"], p.goal("a", false)))
	p.wantLog("a:pre-stop", "a:stop")
	noCgroup(t, p.insts["a"])
	_, err := p.types["a"].Serve(t.Context(), p.insts["a"], p.goal("a", false), "b", []byte("{}"))
	if left, _ := filepath.Glob(p.insts["a"].RunDir + "/ocf*/*"); err == nil || len(left) > 0 {
		t.Errorf("a late request returns %v, and %q is left", err, left)
	}
}

func TestRefusedPromotion(t *testing.T) {
	t.Parallel()
	p := newPair(t)
	must(t, os.WriteFile(filepath.Join(p.dir, "b.ahead"), nil, 0o600))
	refusal, is := errors.AsType[*resourcetype.RefusedError](p.promote("a"))
	if !is || !slices.Equal(refusal.Better, []string{"b"}) {
		t.Fatalf("refusal = %+v", refusal)
	}
	if a, b := p.reconcile("a", false), p.reconcile("b", false); a.Role != v1alpha1.RoleReplica || a.Ready || !a.Forcible || !b.Ready || b.Score != 20 {
		t.Errorf("a is %+v, and b is %+v", a, b)
	}
	p.wantLog("a:pre-promote b:pre-promote", "a:promote")

	// An instance that has failed in the promoted role is recovered. Only its stop and its start concern a peer that follows no one.
	must(t, os.WriteFile(filepath.Join(p.dir, "a"), []byte("9\n"), 0o600))
	p.types["a"] = &Type{root: p.types["a"].root}
	p.reconcile("a", false)
	p.wantLog("a:pre-demote", "a:demote", "a:post-demote", "a:pre-stop b:pre-stop", "a:stop", "b:post-stop", "b:pre-start", "a:start", "a:post-start b:post-start")
}

func TestInstanceOutsideControlIsLeftAlone(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	must(t, os.WriteFile(filepath.Join(dir, "node-a"), []byte("8\n"), 0o600))
	typ, inst := &Type{root: withAgent(t, replicated)}, promotableInstance(t, "test", "db", "state="+dir)
	state, err := typ.Reconcile(t.Context(), inst, resourcetype.Goal{})
	if err == nil || state.Ready || !strings.Contains(state.Message, "outside the cluster's control") {
		t.Errorf("state %+v, error %v", state, err)
	}
	must(t, typ.StopInstance(t.Context(), inst, resourcetype.Goal{}))
	if raw, err := os.ReadFile(filepath.Join(dir, "log")); err == nil {
		t.Errorf("actions ran: %s", raw)
	}
}

func TestChangedSpecStopsWithTheOldOne(t *testing.T) {
	t.Parallel()
	typ, before, after := &Type{root: withAgent(t, replicated)}, t.TempDir(), t.TempDir()
	writeScript(t, ocf.Agent{Root: typ.root, Provider: "test", Name: "next"}.Path(), strings.Replace(replicated, "$QUORATE_NODE:", "next:", 1))
	inst := promotableInstance(t, "test", "db", "state="+before)
	for range 2 {
		_, err := typ.Reconcile(t.Context(), inst, resourcetype.Goal{})
		must(t, err)
		inst.Spec = promotableInstance(t, "test", "next", "state="+after).Spec
	}
	(&pair{t: t, dir: before}).wantLog("node-a:start", "node-a:post-start", "node-a:pre-stop", "node-a:stop")
	(&pair{t: t, dir: after}).wantLog("next:start", "next:post-start")
}

func TestUnusablePromotableAgents(t *testing.T) {
	t.Parallel()
	for want, script := range map[string]string{
		"does not list the actions promote and demote": strings.Replace(replicated, `<action name="demote"/>`, "", 1),
		"/usr/sbin/attrd_updater by its absolute path": strings.Replace(replicated, "$HA_SBIN_DIR", "/usr/sbin", 1),
	} {
		found := (&Type{root: withAgent(t, script)}).Check(t.Context(), promotableInstance(t, "test", "db").Spec)
		if len(found) != 1 || found[0].Reason != "AgentUnusable" || !strings.Contains(fmt.Sprint(found), want) {
			t.Errorf("the problems are %+v, want %q", found, want)
		}
	}
}

// Stateful keeps its role in a file, so only its own actions can end it.
func TestStatefulAgent(t *testing.T) {
	need.Test(t, need.OCFAgents)
	t.Parallel()
	file := filepath.Join(t.TempDir(), "state")
	typ, inst := New(), promotableInstance(t, "heartbeat", "Stateful", "state="+file)
	must(t, typ.Promote(t.Context(), inst, resourcetype.Goal{Promoted: true}))
	if state, err := typ.Reconcile(t.Context(), inst, resourcetype.Goal{Promoted: true}); err != nil || state.Role != v1alpha1.RolePrimary || state.Score != 10 {
		t.Fatalf("state %+v, error %v", state, err)
	}
	must(t, os.RemoveAll(filepath.Join(inst.RunDir, "ocf-clones")))
	if state, err := New().Reconcile(t.Context(), inst, resourcetype.Goal{Promoted: true}); err != nil || state.Role != v1alpha1.RolePrimary {
		t.Fatalf("after its files were deleted: state %+v, error %v", state, err)
	}
	must(t, New().Terminate(t.Context(), inst))
	if _, err := os.Stat(file); err == nil {
		t.Error("the instance is still promoted")
	}
}

func TestFrozenMessage(t *testing.T) {
	frozen.JSON[message](t, "wire/ocf-message.json")
}
