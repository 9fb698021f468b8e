package checkpoint

import (
	"strings"
	"testing"
	"time"
)

// runWell starts the resource and lets it run until both nodes have these working versions.
func (p *pair) runWell(owner, other *Service, want string) {
	p.t.Helper()
	must(p.t, p.start(owner))
	owner.Started(app.UID)
	p.skipped.Add(int64(worksAfter))
	p.awaitWorking(want, owner, other)
}

func (p *pair) awaitWorking(want string, nodes ...*Service) {
	p.t.Helper()
	for _, s := range nodes {
		p.await("the working versions are "+want, func() bool {
			s.mu.Lock()
			w := s.worker(app.UID)
			s.mu.Unlock()
			w.keeping.Lock()
			defer w.keeping.Unlock()
			return w.nextWorking.Load() == nil && p.backups(s, keptWorking) == want
		})
	}
}

func TestFailedStartOffersTheLastWorkingVersion(t *testing.T) {
	p, a, b := newPair(t)
	p.runWell(a, b, "first")
	p.write("typo")
	p.stop(a, "typo")
	for range maxWorking + 1 { // it comes online, and exits at once
		must(t, p.start(b))
		b.Started(app.UID)
		b.Stopped(t.Context(), app.UID, false)
		p.skipped.Add(int64(time.Minute))
	}
	must(t, p.start(b))
	_, command, offered := strings.Cut(b.Advice(app.UID), "kept restore ")
	if !offered {
		t.Fatal("no version is offered")
	}
	_, err := b.store(app.UID, "").Restore(t.Context(), strings.Fields(command)[0])
	must(t, err)
	b.Stopped(t.Context(), app.UID, false)
	must(t, p.start(b))
	p.want("first")
	p.awaitStored(a, "first")
	if advice := b.Advice(app.UID); advice != "" {
		t.Errorf("files that have worked are blamed: %s", advice)
	}
}

func TestEarlyMoveKeepsTheFilesOfTheStart(t *testing.T) {
	p, a, b := newPair(t)
	must(t, p.start(a))
	a.Started(app.UID)
	p.write("typo")
	p.stop(a, "typo")
	p.awaitWorking("first", a, b)
}

func TestWorkingVersionsAreBounded(t *testing.T) {
	p, a, b := newPair(t)
	for _, want := range []string{"A", "AB", "ABC", "BCB"} {
		p.write(want[len(want)-1:])
		p.runWell(a, b, want)
		p.write("stopped " + want)
		p.stop(a, "stopped "+want)
	}
}
