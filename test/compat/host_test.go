package compat

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/testsupport/frozen"
	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/explain"
	"github.com/quorate/quorate/pkg/localapi"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/nodeagent"
	"github.com/quorate/quorate/pkg/replay"
	"github.com/quorate/quorate/pkg/runstate"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func pointer[T any](v T, err error) (*T, error) { return &v, err }

func only[T any](records []*T, damage []runstate.Damage) (*T, error) {
	if len(records) != 1 || len(damage) > 0 {
		return nil, fmt.Errorf("%d records, want 1; unreadable: %v", len(records), damage)
	}
	return records[0], nil
}

func TestFrozenRunState(t *testing.T) {
	dir := t.TempDir()
	store, err := runstate.Open(dir, "")
	must(t, err)
	frozen.File(t, "run/resource.json", dir+"/resources/uid.json", store.PutResource,
		func() (*runstate.Resource, error) { return only(store.Resources()) }, func(r *runstate.Resource) { r.Resource.UID = "uid" })
	frozen.File(t, "run/group.json", dir+"/groups/uid.json", store.PutGroup,
		func() (*runstate.Group, error) { return only(store.Groups()) }, func(g *runstate.Group) { g.Group.UID = "uid" })
	frozen.JSON[monitor.GroupDesired](t, "run/group-desired.json")
	frozen.File(t, "run/lease", dir+"/lease", func(l *runstate.Lease) error {
		f, err := runstate.OpenLease(dir)
		if err != nil {
			return err
		}
		return errors.Join(f.Write(*l), f.Close())
	}, func() (*runstate.Lease, error) { return pointer(runstate.ReadLease(dir)) }, func(l *runstate.Lease) { l.Stopping = false })
	frozen.File(t, "run/guardian.lock", dir+"/guardian.lock",
		func(l *runstate.Lock) error { return runstate.WriteLock(dir, *l) },
		func() (*runstate.Lock, error) { return runstate.ReadLock(dir) })
	frozen.File(t, "run/guard.json", dir+"/guard.json",
		func(c *runstate.GuardConfig) error { return runstate.WriteGuardConfig(dir, *c) },
		func() (*runstate.GuardConfig, error) { return pointer(runstate.ReadGuardConfig(dir)) })
	frozen.File(t, "run/guardian.json", dir+"/guardian.json",
		func(s *runstate.GuardStatus) error { return runstate.WriteGuardStatus(dir, *s) },
		func() (*runstate.GuardStatus, error) { return pointer(runstate.ReadGuardStatus(dir)) })
}

func TestFrozenEpochs(t *testing.T) {
	dir := t.TempDir()
	path := dir + "/groups/epochs"
	store, err := runstate.Open(t.TempDir(), dir)
	must(t, err)
	must(t, errors.Join(store.RaiseFloor("shop", 7), store.RaiseFloor("news", model.MaxEpoch), store.Close()))
	written, err := os.ReadFile(path)
	must(t, err)
	frozen.Each(t, "state/epochs", func() ([]byte, error) { return written, nil }, func(t *testing.T, s frozen.Sample) {
		must(t, os.WriteFile(path, s.Bytes, 0o600))
		store, err := runstate.Open(t.TempDir(), dir)
		must(t, err)
		frozen.WantValues(t, s, map[string]model.Epoch{"shop": store.Floor("shop"), "news": store.Floor("news")})
		must(t, store.Close())
		for line := range strings.Lines(string(s.Bytes)) {
			if !strings.Contains("\n"+string(written), "\n"+line) {
				t.Errorf("the release wrote the line %q; this build writes %.200q", line, written)
			}
		}
	})
}

func TestFrozenReplay(t *testing.T) {
	frozen.Format(t, "cli/replay.json.gz", func(r *replay.Record) ([]byte, error) {
		var b bytes.Buffer
		err := r.Write(&b)
		return b.Bytes(), err
	}, func(raw []byte) (*replay.Record, error) { return replay.Read(bytes.NewReader(raw)) })
}

// exchange is a call on the local socket.
type exchange[Request, Reply any] struct {
	Request Request
	Reply   Reply
}

func frozenRoute[Request, Reply any](t *testing.T, route string) {
	t.Helper()
	frozen.JSON[exchange[Request, Reply]](t, "socket/"+route+".json")
}

func TestFrozenSocket(t *testing.T) {
	frozenRoute[nodeagent.AskRequest, nodeagent.AskReply](t, nodeagent.OpAsk)
	frozenRoute[nodeagent.AskReply, autonomy.Progress](t, nodeagent.OpProgress)
	frozenRoute[nodeagent.ExplainRequest, explain.Explained](t, nodeagent.OpExplain)
	frozenRoute[nodeagent.Nothing, nodeagent.QuorumStatus](t, nodeagent.OpQuorumStatus)
	frozenRoute[nodeagent.QuorumForce, nodeagent.Nothing](t, nodeagent.OpQuorumForce)
	frozenRoute[nodeagent.QuorumPrevent, nodeagent.Nothing](t, nodeagent.OpQuorumPrevent)
	frozenRoute[nodeagent.Nothing, nodeagent.FenceStatus](t, nodeagent.OpFenceStatus)
	frozenRoute[nodeagent.ConfirmOff, v1alpha1.AgentConfirmation](t, nodeagent.OpFenceConfirm)
	frozenRoute[nodeagent.ClearForeign, v1alpha1.AgentClearing](t, nodeagent.OpClearForeign)
	frozen.JSON[localapi.Error](t, "socket/error.json")
}
