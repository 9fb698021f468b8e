package promotion

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/testsupport/frozen"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/checkpoint/protocol"
	"github.com/quorate/quorate/pkg/nodeagent/internal/promotion/roles"
	"github.com/quorate/quorate/pkg/resourcetype"
)

func (b *bed) must(err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatal(err)
	}
}

func TestRestartedAgentDropsAReplicaWithoutTheAPI(t *testing.T) {
	inBed(t, func(b *bed, first, second *node) {
		b.must(first.promote(b.t.Context()))
		second.want(v1alpha1.RoleReplica, true)
		first.stop()
		time.Sleep(time.Second)
		first.start()
		time.Sleep(time.Second) // the instance must not be demoted while the monitor adopts it
		b.must(first.service.Adopted(first.instance()))
		second.stop()
		b.form(first)
		time.Sleep(time.Second)
		first.want(v1alpha1.RolePrimary, true)
		b.locked(func() {
			if peer := first.goal.Peers[1]; peer.Required || peer.Up || peer.Address.String() != "198.51.100.2" {
				b.t.Errorf("the lost replica is %+v", peer)
			}
		})
	})
}

func TestRefusedPromotionSparesTheReplica(t *testing.T) {
	inBed(t, func(b *bed, first, second *node) {
		b.must(first.promote(b.t.Context()))
		b.form(first)
		time.Sleep(time.Second)
		b.must(first.service.Demote(b.t.Context(), first.instance()))
		b.form(first, second)
		if err := second.promote(b.t.Context()); resourcetype.PreconditionOf(err) != model.PreconditionPromotable {
			b.t.Fatalf("got %v", err)
		}
		b.must(second.service.Terminate(b.t.Context(), second.instance(), func() error { return errors.New("the replica was killed") }))
		second.want(v1alpha1.RoleReplica, false)
	})
}

func TestForcedStopOutlastsAHungPromotion(t *testing.T) {
	inBed(t, func(b *bed, first, _ *node) {
		first.promoteHangsFor = 10 * time.Second
		ctx, cancel := context.WithTimeout(b.t.Context(), time.Second)
		defer cancel()
		if err := first.promote(ctx); !errors.Is(err, context.DeadlineExceeded) {
			b.t.Fatalf("got %v", err)
		}
		kill := func() error { return first.become(v1alpha1.RoleStopped) }
		if err := first.service.Terminate(b.t.Context(), first.instance(), kill); !errors.Is(err, errCallRuns) {
			b.t.Fatalf("the stop ended with %v, although the promotion can still take effect", err)
		}
		time.Sleep(10 * time.Second)
		b.must(first.service.Terminate(b.t.Context(), first.instance(), kill))
		time.Sleep(time.Second)
		first.want(v1alpha1.RoleReplica, true)
	})
}

func TestDeletedResourceStopsBeforeItsNamesakeStarts(t *testing.T) {
	inBed(t, func(b *bed, first, second *node) {
		b.must(first.promote(b.t.Context()))
		namesake := database
		namesake.UID = "uid-new"
		second.configure(namesake, true)
		time.Sleep(time.Second)
		if report := second.service.Report(); report[1].UID != namesake.UID || report[1].Role != v1alpha1.RoleStopped {
			b.t.Fatalf("got %+v", report)
		}
		second.configure(database, false)
		time.Sleep(time.Second)
		second.want(v1alpha1.RoleReplica, false)
		second.service.StopInstances(b.t.Context())
		second.want(v1alpha1.RoleStopped, false)
	})
}

func TestCallIsServedOnce(t *testing.T) {
	inBed(t, func(b *bed, first, second *node) {
		var goal resourcetype.Goal
		b.locked(func() { goal, b.drop = first.goal, 3 })
		if got, err := goal.Call(b.t.Context(), "b", []byte("hello")); err != nil || string(got) != "a said hello" || second.served != 1 {
			b.t.Errorf("got %q, %v, after %d calls of Serve", got, err, second.served)
		}
		for want, c := range map[string]struct {
			node    string
			request []byte
		}{"b: empty request": {"b", nil}, "not in this node's view": {"c", nil}, "exceeds the limit": {"b", make([]byte, maxRequest+1)}} {
			if _, err := goal.Call(b.t.Context(), c.node, c.request); err == nil || !strings.Contains(err.Error(), want) {
				b.t.Errorf("got %v, want %q", err, want)
			}
		}
	})
}

func TestRecordSurvivesAnUnwritableStateDirectory(t *testing.T) {
	dir := t.TempDir()
	open := func() *recordFile {
		return &recordFile{path: filepath.Join(dir, "state", recordName), fallback: filepath.Join(dir, "run", recordName)}
	}
	store := func(seq uint64, local bool) error {
		data := []byte(`{"primary":"a"}`)
		return open().Store(protocol.Replica{Local: local, Head: protocol.Head{Version: protocol.Version{Seq: seq}, Digest: roles.Digest(data)}}, data)
	}
	want := func(seq uint64, volatile bool) {
		t.Helper()
		if r, err := open().load(); err != nil || r.Head.Version.Seq != seq || r.Volatile != volatile {
			t.Fatalf("loaded %+v, %v; want save %d", r, err, seq)
		}
	}
	spare := filepath.Join(dir, "state", recordName+".spare")
	if err := errors.Join(store(1, false), os.RemoveAll(spare), os.Mkdir(spare, 0o700)); err != nil {
		t.Fatal(err)
	}
	if own, other := store(2, true), store(3, false); own == nil || errors.Is(own, protocol.ErrVolatile) || !errors.Is(other, protocol.ErrVolatile) {
		t.Fatalf("the node's own record ended with %v, and another's with %v", own, other)
	}
	want(3, true)
	if err := errors.Join(os.Remove(spare), store(3, false)); err != nil {
		t.Fatal(err)
	}
	want(3, false)
}

func TestRequestsOf(t *testing.T) {
	annotations := map[string]string{v1alpha1.ForcePromotionAnnotation: " a/3.7/oidc/ops ", v1alpha1.DiscardDataAnnotation: "ab/f00"}
	if force, discard := requestsOf(annotations, "a"); force != (roles.Force{Node: "a", Version: "3.7", User: "oidc/ops"}) || discard != "" {
		t.Errorf("a got %+v and %q", force, discard)
	}
	if force, discard := requestsOf(annotations, "ab"); force != (roles.Force{}) || discard != "f00" {
		t.Errorf("ab got %+v and %q", force, discard)
	}
}

func TestFrozenFormats(t *testing.T) {
	frozen.JSON[roles.Record](t, "state/replication-record.json")
	frozen.Versioned(t, "state/replication-replica.json", format, func(s *storedRecord) { s.Record = []byte("{}") })
	frozen.Versioned(t, "run/instance-spec.json", format, func(d *desired) { d.Spec = []byte("{}") })
	frozen.Versioned[envelope](t, "wire/promotion.json", format)
}

func FuzzReceive(f *testing.F) {
	f.Add("uid-db/push", []byte(`{"format":1,"record":{"kind":"push"},"data":"e30="}`))
	f.Add("../x", []byte(`{"request":"1"}`))
	f.Fuzz(func(t *testing.T, key string, raw []byte) {
		s := New(Config{StateDir: "/state", Now: func() time.Duration { return 0 }, Send: func(model.NodeID, string, []byte) {}})
		s.Receive(1, key, raw)
		for _, w := range s.workers {
			if filepath.Dir(w.stateDir()) != "/state/"+DirName {
				t.Errorf("the key %q leads to %s", key, w.stateDir())
			}
		}
	})
}

func TestNoPromotionBeginsAfterAForcedStop(t *testing.T) {
	inBed(t, func(b *bed, first, _ *node) {
		stalled := make(chan struct{})
		first.service.post(database.UID, func(w *worker) {
			b.locked(func() {
				first.stall = func() {
					if w.machine.Goal().Promoted {
						b.locked(func() { first.stall = nil })
						close(stalled)
						time.Sleep(time.Second)
					}
				}
			})
		})
		go func() { _ = first.promote(b.t.Context()) }()
		<-stalled
		b.must(first.service.Terminate(b.t.Context(), first.instance(), func() error { return nil }))
		time.Sleep(2 * time.Second)
		b.locked(func() {
			if first.hasData {
				b.t.Error("the instance was promoted after its forced stop had succeeded")
			}
		})
	})
}

func TestPrimaryDropsAReplicaWithoutWaitingForSecrets(t *testing.T) {
	inBed(t, func(b *bed, first, _ *node) {
		b.must(first.promote(b.t.Context()))
		b.locked(func() { first.secretsHang = true })
		b.form(first)
		time.Sleep(time.Second)
		b.locked(func() {
			if first.goal.Peers[1].Required {
				b.t.Error("writes still wait for the lost replica")
			}
		})
	})
}
