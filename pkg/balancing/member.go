package balancing

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/balance"
)

// errLifeOver says that the node has begun another life.
var errLifeOver = errors.New("this node has lost quorum")

// ErrNotAdopted says that an earlier agent has left the balancer, and nobody has adopted it.
var ErrNotAdopted = errors.New("the load balancer state left by the previous agent was not adopted")

// Join has this host answer for the balancer, whose packet filter lets nothing pass yet, and returns when it does.
func (h *Hub) Join(ctx context.Context, b Here, o Offer) error {
	h.mu.Lock()
	e := h.entry(b.ID, b.Self.ID, nil)
	e.here, e.offer, e.leaving, e.busy = &b, o, false, nil
	h.offer(e)
	h.mu.Unlock()
	if err := h.await(ctx, e, func() bool { return e.machine.Serving() }); err != nil {
		return fmt.Errorf("the other members have not agreed to share the address with this host: %w; check the agent connections with quorate-agent status", err)
	}
	return nil
}

// Adopt takes over what an earlier agent of the same life has left, and sets the packet filter to what it was to be.
func (h *Hub) Adopt(ctx context.Context, b Here, o Offer, saved balance.Saved) error {
	if err := b.Filter.Set(ctx, saved.Held); err != nil {
		return err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.expected, b.ID)
	e := h.entry(b.ID, b.Self.ID, &saved)
	e.here, e.offer = &b, o
	h.offer(e)
	return nil
}

// Change tells what this host has for a balancer now; nothing happens if it has not joined.
func (h *Hub) Change(id string, o Offer) {
	h.mu.Lock()
	defer h.mu.Unlock()
	e := h.all[id]
	if e == nil || e.here == nil || slices.Equal(e.offer.Containers, o.Containers) && e.offer.Settings.Version == o.Settings.Version {
		return
	}
	e.offer = o
	h.offer(e)
}

// Leave has new clients answered by the others, and returns when they are. Connections go on.
func (h *Hub) Leave(ctx context.Context, id string) error {
	h.mu.Lock()
	e := h.all[id]
	if e == nil || e.here == nil {
		expected := h.expected[id]
		h.mu.Unlock()
		if expected {
			return ErrNotAdopted
		}
		return nil
	}
	e.leaving = true
	h.offer(e)
	h.mu.Unlock()
	return h.await(ctx, e, func() bool { return e.machine.Left() })
}

// Withdraw calls remove, after which nothing of the balancer may be in the packet filter, and then tells the others. What was expected is known then.
func (h *Hub) Withdraw(id string, remove func() error) error {
	h.mu.Lock()
	e := h.all[id]
	if e != nil {
		e.turn++ // what is under way comes to nothing
	}
	h.mu.Unlock()
	if e == nil {
		if err := remove(); err != nil {
			return err
		}
		h.mu.Lock()
		defer h.mu.Unlock()
		delete(h.expected, id)
		return nil
	}
	e.applying.Lock()
	defer e.applying.Unlock()
	if err := remove(); err != nil {
		return err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	e.turn++ // and so does what was begun since
	e.here, e.busy, e.connections = nil, nil, 0
	e.machine.SetOffer(h.opts.Now(), nil)
	if h.all[id] == e {
		h.advance(e)
	}
	return nil
}

// offer tells the machine what this host has. It is called with the lock held.
func (h *Hub) offer(e *entry) {
	e.machine.SetOffer(h.opts.Now(), &balance.Offer{
		Name: e.here.Name, Generation: e.here.Self.Generation, Containers: slices.Sorted(slices.Values(e.offer.Containers)), Leaving: e.leaving,
		Settings: e.offer.Settings, Busy: maps.Clone(e.busy),
	})
	h.advance(e)
}

// await waits until the condition, which is asked with the lock held, holds.
func (h *Hub) await(ctx context.Context, e *entry, holds func() bool) error {
	for {
		h.mu.Lock()
		gone, done, changed := h.all[e.id] != e, holds(), e.changed
		h.mu.Unlock()
		switch {
		case gone:
			return errLifeOver
		case done:
			return nil
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-changed:
		}
	}
}

const (
	// lookEvery is how often clients are looked at: whether sticky buckets have any, and how many connections there are.
	lookEvery = time.Second
	// countEvery is how often connections are counted: the kernel tells all that it has, which may be a hundred thousand.
	countEvery = 10 * time.Second
	// forgetAfter is how long a balancer is remembered that no node has.
	forgetAfter = time.Minute
)

// Run repeats what may have been lost, until ctx ends.
func (h *Hub) Run(ctx context.Context) {
	look := tick.NewTicker(lookEvery)
	defer look.Stop()
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-look.C:
			h.look(ctx)
		case <-h.wake:
		case <-timer.C:
		}
		timer.Reset(h.tick())
	}
}

// tick calls the machines that are due, and returns how long the next one is not.
func (h *Hub) tick() time.Duration {
	h.mu.Lock()
	defer h.mu.Unlock()
	now, next := h.opts.Now(), tick.Until(lookEvery)
	for _, e := range h.all {
		if h.standing.Begun && e.machine.Deadline() <= now {
			e.machine.Tick(now)
			h.carryOut(e)
		}
		next = min(next, max(time.Millisecond, e.machine.Deadline()-now))
	}
	return next
}

// look counts clients, and forgets balancers that are nobody's any more.
func (h *Hub) look(ctx context.Context) {
	h.mu.Lock()
	var here []*entry
	now := h.opts.Now()
	for id, e := range h.all {
		switch {
		case e.here != nil:
			here = append(here, e)
			e.unused = 0
		case !e.machine.Unused():
			e.unused = 0
		case e.unused == 0:
			e.unused = now
		case now-e.unused > forgetAfter:
			delete(h.all, id)
		}
	}
	h.mu.Unlock()
	for _, e := range here {
		h.lookAt(ctx, e)
	}
}

func (h *Hub) lookAt(ctx context.Context, e *entry) {
	h.mu.Lock()
	here, rules := e.here, e.offer.Settings.Rules
	h.mu.Unlock()
	if here == nil {
		return
	}
	busy := map[string][]byte{}
	for i := range rules {
		if rules[i].Sticky == 0 {
			continue
		}
		// One that cannot be read has no clients that anybody knows of; the health check tells what is wrong.
		if bits, err := here.Filter.Busy(rules[i].Name); err == nil && bits != nil {
			busy[rules[i].Name] = bits
		}
	}
	now := h.opts.Now()
	connections, counted := 0, false
	if now-e.counted >= countEvery { // only this goroutine counts
		var err error
		connections, err = here.Filter.Connections(ctx)
		counted = err == nil
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if counted {
		e.connections, e.counted = connections, now
	}
	if e.here == here && !maps.EqualFunc(busy, e.busy, slices.Equal) {
		e.busy = busy
		h.offer(e)
	}
}

// Share is what this host answers of one rule; Rule is empty for what none covers.
type Share struct {
	Rule, Container string
	Buckets         int
}

// Shares tells what this host answers, and how many connections it has; ok is false if it has no such balancer.
func (h *Hub) Shares(id string) (shares []Share, connections int, ok bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	e := h.all[id]
	if e == nil || e.here == nil {
		return nil, 0, false
	}
	held := e.machine.Holding()
	if held == nil {
		return nil, e.connections, true
	}
	for i := range held.Rules {
		r := &held.Rules[i]
		count := make([]int, len(held.Containers))
		for _, t := range r.Targets {
			if int(t) < len(count) {
				count[t] += balance.Buckets / len(r.Targets)
			}
		}
		for c, n := range count {
			shares = append(shares, Share{r.Rule.Name, held.Containers[c], n})
		}
	}
	if int(held.Rest) < len(held.Containers) {
		shares = append(shares, Share{"", held.Containers[held.Rest], balance.Buckets})
	}
	return shares, e.connections, true
}
