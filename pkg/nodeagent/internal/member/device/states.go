package device

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/arbiter"
	"github.com/quorate/quorate/pkg/witness/swap"
)

const tidyTimeout = 30 * time.Second

// stateName sorts by version.
func (s *store) stateName(ref swap.StateRef) string {
	return fmt.Sprintf("%s-%016x-%s", s.object, ref.Version, ref.Sum)
}

func (s *store) ReadState(ctx context.Context, ref swap.StateRef) ([]byte, error) {
	o, err := s.client.Get(ctx, s.stateName(ref))
	if errors.Is(err, arbiter.ErrNotFound) {
		return nil, swap.ErrNoState
	}
	return o.Data, translate(err)
}

func (s *store) WriteState(ctx context.Context, ref swap.StateRef, data []byte) error {
	if !slices.Contains(s.written, ref) {
		s.written = append(s.written, ref)
	}
	s.untidy = true
	err := s.client.Put(ctx, s.stateName(ref), "", data)
	if errors.Is(err, arbiter.ErrChanged) {
		return nil // the name contains the checksum, so the same content is there
	}
	return translate(err)
}

// Tidy deletes in the background, so that it does not delay the renewal of the vote.
//
// It also deletes the states of this node's failed saves, which would otherwise fill the cluster's quota. The swap that has just
// succeeded rules out a late effect of those saves. The last state stays, because the node may retry its save.
func (s *store) Tidy(ctx context.Context, present swap.StateRef) {
	if !s.untidy || !s.tidying.TryLock() {
		return
	}
	last := len(s.written) - 1
	abandoned := map[string]bool{}
	for _, ref := range s.written[:last] {
		abandoned[s.stateName(ref)] = ref != present
	}
	s.written, s.untidy = s.written[last:], false
	oldestKept := s.stateName(swap.StateRef{Version: present.Version})
	go func() {
		defer s.tidying.Unlock()
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), tidyTimeout)
		defer cancel()
		names, _ := s.client.List(ctx) // after a failure, the next save tidies again
		for _, name := range names {
			outdated := strings.HasPrefix(name, s.object+"-") && name < oldestKept
			if outdated || abandoned[name] {
				_ = s.client.Delete(ctx, name)
			}
		}
	}()
}
