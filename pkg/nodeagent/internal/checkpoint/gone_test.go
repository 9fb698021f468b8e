package checkpoint

import (
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/nodeagent/internal/checkpoint/archive"
	"github.com/quorate/quorate/pkg/nodeagent/internal/checkpoint/protocol"
)

// waitingStart starts the resource on a, which knows that a save exists and gets no answer from b.
func waitingStart(t *testing.T, members ...model.Member) (p *pair, a *Service, done chan error) {
	p, a, _ = newPair(t)
	p.nodes.Delete(model.NodeID(2))
	a.mu.Lock()
	a.cfg.Snapshot().View.Members = members
	a.mu.Unlock()
	a.MembershipChanged()

	a.Configure(app, &monitor.Checkpoints{Paths: []string{p.dir}, EverSaved: true})
	a.Consent(app.UID, "none/b") // no start is waiting yet
	done = make(chan error, 1)
	go func() { done <- a.Restore(t.Context(), p.instance()) }()
	p.await("the start waits", func() bool {
		p.skipped.Add(int64(time.Second))
		return a.Waiting()[app.UID] == "none"
	})
	return p, a, done
}

// wantIgnored gives a consent, and requires the start to go on waiting after the worker has seen it.
func (p *pair) wantIgnored(s *Service, accept string) {
	p.t.Helper()
	s.Consent(app.UID, accept)
	p.await("the worker has seen "+accept, func() bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		w := s.workers[app.UID]
		if !w.busy && w.want.consent == accept && w.claimed == nil {
			p.t.Fatalf("%q has released the start", accept)
		}
		return !w.busy && w.want.consent == accept
	})
}

func TestStartWithoutGoneHosts(t *testing.T) {
	for name, consent := range map[string]func(*pair, *Service){
		"on the host": func(_ *pair, a *Service) { a.Consent(app.UID, "none/b,c") },
		"by annotation": func(p *pair, a *Service) {
			a.Configure(app, &monitor.Checkpoints{Paths: []string{p.dir}, EverSaved: true, Accept: "none/b"})
		},
	} {
		t.Run(name, func(t *testing.T) {
			p, a, done := waitingStart(t, model.Member{ID: 1})
			p.awaitState(a, v1alpha1.CheckpointWaiting, "quorate quorum force --gone b")
			for _, accept := range []string{"none/c", "1.1/b", "none/"} {
				p.wantIgnored(a, accept)
			}

			consent(p, a)
			must(t, <-done)
			if waiting := a.Waiting(); len(waiting) > 0 {
				t.Errorf("still waiting: %v", waiting)
			}
		})
	}
}

func TestSilentMemberIsNotGone(t *testing.T) {
	p, a, _ := waitingStart(t, model.Member{ID: 1}, model.Member{ID: 2})
	p.awaitState(a, v1alpha1.CheckpointWaiting, "allow TCP")
	p.wantIgnored(a, "none/b")
}

func TestReturningHostKeepsTheSaveThatWasGivenUp(t *testing.T) {
	for name, descends := range map[string]bool{"given up": false, "continued": true} {
		t.Run(name, func(t *testing.T) {
			p, a, _ := newPair(t)
			save := func(content string, version protocol.Version) (protocol.Head, []byte) {
				p.write(content)
				files, err := new(archive.Reader).Read([]string{p.dir})
				must(t, err)
				data, err := files.Encode()
				must(t, err)
				return protocol.Head{Version: version, Writer: 2, Digest: archive.Digest(data)}, data
			}
			old, data := save("before the loss", protocol.Version{View: 1, Epoch: 1, Seq: 9})
			must(t, replicaOf(a).Store(protocol.Replica{Head: old}, data))

			next, data := save("after the loss", protocol.Version{View: 2, Epoch: 2, Seq: 3})
			want := "before the loss"
			if descends {
				next.Origin, want = old.Digest, ""
			}
			push, err := pack(protocol.Message{Kind: protocol.Push, View: a.cfg.Snapshot().View.ID, Head: next}, data)
			must(t, err)
			a.Receive(2, app.UID, push)

			p.awaitStored(a, "after the loss")
			if kept := p.backups(a, keptSuperseded); kept != want {
				t.Errorf("kept %q, want %q", kept, want)
			}
		})
	}
}
