package alerts

import (
	"context"
	"maps"
	"time"

	"github.com/go-logr/logr"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// saved is the content of FileName.
type saved struct {
	Lanes map[string]savedLane `json:"lanes"`
}

type savedLane struct {
	Told        ledger                  `json:"told"`
	Failure     string                  `json:"failure,omitempty"`
	Unreachable bool                    `json:"unreachable,omitempty"`
	Test        v1alpha1.AgentAlertTest `json:"test"`
}

// store keeps the lanes across restarts. It writes in the background, because a failed disk must be reported too.
type store struct {
	last    saved
	pending chan saved
}

func (s *store) open(ctx context.Context, log logr.Logger, path string) {
	if content, err := state.ReadJSON[saved](path); err != nil {
		log.Error(err, "Failed to load what the receivers were told; some notifications may be repeated")
	} else if content != nil {
		s.last = *content
	}
	s.pending = make(chan saved)
	go func() {
		for {
			select {
			case <-ctx.Done():
				return
			case content := <-s.pending:
				if err := state.WriteDurable(path, content); err != nil {
					log.Error(err, "Failed to save what the receivers were told; the other hosts have a copy")
				}
			}
		}
	}()
}

func (s *store) restore(key string, l *lane) {
	stored := s.last.Lanes[key]
	l.told.merge(stored.Told)
	l.test = stored.Test
	l.failure = stored.Failure
	l.unreachable = stored.Unreachable

	// Hosts that start together must hear each other before one of them repeats a mail.
	now := time.Now()
	for address := l.dueRecipient(now); address != ""; address = l.dueRecipient(now) {
		l.postpone(address, now)
	}

	// A failure that concerns single recipients needs no message to all of them to show that it is over.
	if l.failure != "" && len(l.deferrals) == 0 {
		l.pause = firstRetry
	}
}

// save does nothing while a write is under way. The next call catches up.
func (s *store) save(lanes map[string]*lane) {
	same := maps.EqualFunc(lanes, s.last.Lanes, func(l *lane, stored savedLane) bool {
		return l.told.digest() == stored.Told.digest() && l.failure == stored.Failure && l.test == stored.Test
	})
	if same || lanes == nil {
		return
	}
	next := saved{Lanes: map[string]savedLane{}}
	for key, l := range lanes {
		next.Lanes[key] = savedLane{maps.Clone(l.told), l.failure, l.unreachable, l.test}
	}
	select {
	case s.pending <- next:
		s.last = next
	default:
	}
}
