package ipaddress

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/internal/netrepair"
	"github.com/quorate/quorate/pkg/resourcetype"
)

const (
	// guardInterval is how often a watched address is asked for at the guard, which tells nobody; it answers from memory.
	guardInterval = time.Second
	// The pauses before the kernel is asked for its news again.
	resubscribeSoon, resubscribeLater = 100 * time.Millisecond, time.Second
)

// SeesAll implements resourcetype.AllSeeing: Watch looks whenever something may have changed.
func (t *Type) SeesAll(*resourcetype.Instance) bool { return true }

// Watch restores a removed address or route. It reports a lost carrier at once, and an expired lease soon.
func (t *Type) Watch(ctx context.Context, inst *resourcetype.Instance) (<-chan error, error) {
	var r record
	if _, err := inst.LoadData(&r); err != nil {
		return nil, err
	}
	w := &watcher{ip: r.Address.Addr(), table: r.Table, held: t.heldBy(inst), failed: make(chan error, 1)}
	w.mayAnnounce = func() bool { return t.mayAnnounce(inst, w.ip) == nil }
	w.outgoing = r.OutgoingTo.IsValid()
	w.silent = func() bool { return !t.leased(w.ip) && inst.MayStart() == nil }
	w.look = func() error {
		_, index, err := t.keep(ctx, inst)
		w.link.Store(int64(index))
		if w.lost.Swap(false) && err == nil {
			err = t.LooksAlive(ctx, inst)
		}
		return err
	}
	w.end = func(err error) {
		t.hub.leave(w)
		if err != nil && ctx.Err() == nil {
			t.recent.forget()
			w.failed <- err
		}
		close(w.failed)
	}
	if err := t.hub.join(w); err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { w.finish(nil) })
	w.wake() // for what happened before the subscription
	return w.failed, nil
}

// watcher looks when something has happened to its address or link, or when the address has lost its lease. That is a failure only while the
// node has a lease itself, and had it a second ago: the kernel is told a moment after the node has it back (R8). No goroutine waits for it:
// for hundreds of addresses they would take megabytes.
type watcher struct {
	ip netip.Addr
	// table holds its source routes; 0 if it has none.
	table int
	held  *held
	// outgoing is set if the address also has a rule for the main table.
	outgoing    bool
	mayAnnounce func() bool
	// link is the index of its interface; 0 is any, until the first look has found it.
	link atomic.Int64
	// news counts what has happened since the last look that found nothing wrong; lost says that the lease is gone.
	news atomic.Int64
	lost atomic.Bool
	// silent says that the address has no lease although the node has; was is what it said a second ago.
	silent func() bool
	was    atomic.Bool

	look   func() error
	end    func(error)
	ended  sync.Once
	failed chan error
}

// wake has it look, once at a time; what happens meanwhile has it look again.
func (w *watcher) wake() {
	if w.news.Add(1) == 1 {
		go w.looks()
	}
}

func (w *watcher) looks() {
	for {
		seen := w.news.Load()
		if err := w.look(); err != nil {
			w.finish(err)
			return // what happens from now on is of no interest
		}
		if w.news.CompareAndSwap(seen, 0) {
			return
		}
	}
}

func (w *watcher) finish(err error) { w.ended.Do(func() { w.end(err) }) }

// hub gives the kernel's news of addresses and links to all watchers, from one subscription, which lives as long as there are any.
type hub struct {
	// onSubscribe starts work that lasts as long as the subscription.
	onSubscribe func(context.Context) error

	mu       sync.Mutex
	watchers map[*watcher]struct{}
	stop     chan struct{}
}

func (h *hub) join(w *watcher) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.stop == nil {
		stop := make(chan struct{})
		links, err := h.subscribe(stop)
		if err != nil {
			return err
		}
		h.stop = stop
		if h.watchers == nil {
			h.watchers = map[*watcher]struct{}{}
		}
		go h.run(stop, links)
	}
	h.watchers[w] = struct{}{}
	return nil
}

func (h *hub) leave(w *watcher) {
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.watchers, w)
	if len(h.watchers) == 0 && h.stop != nil {
		close(h.stop)
		h.stop = nil
	}
}

func (h *hub) subscribe(stop chan struct{}) (chan netlink.LinkUpdate, error) {
	ctx, cancel := context.WithCancel(context.Background())
	links := make(chan netlink.LinkUpdate, 256)
	err := netrepair.WatchRemovals(ctx, func(r netrepair.Removal) {
		h.wake(func(w *watcher) bool {
			itsTable := w.table != 0 && r.Table == w.table || w.outgoing && r.Table == unix.RT_TABLE_MAIN
			return r == netrepair.Removal{} || r.Address.Addr() == w.ip || itsTable
		})
	})
	if err == nil {
		err = h.onSubscribe(ctx)
	}
	if err == nil {
		err = netlink.LinkSubscribe(links, stop)
	}
	if err != nil {
		cancel()
		return nil, fmt.Errorf("subscribing to changes of interfaces: %w", err)
	}
	go func() {
		<-stop
		cancel()
	}()
	return links, nil
}

// run ends when the subscription does: at the last watcher's end, or when the kernel had more to tell than the socket holds.
func (h *hub) run(stop chan struct{}, links chan netlink.LinkUpdate) {
	guarded := tick.NewTicker(guardInterval)
	defer guarded.Stop()
	for {
		select {
		case <-guarded.C:
			h.askGuard()
		case u, open := <-links:
			if !open {
				h.ended(stop)
				return
			}
			// Drivers tell the carrier's loss in several steps; the watcher's look finds out.
			index := int64(u.Index)
			h.wake(func(w *watcher) bool { link := w.link.Load(); return link == index || link == 0 })
		}
	}
}

// askGuard asks for all addresses at once: a timer for each would wake the agent as often a second as it has addresses.
func (h *hub) askGuard() {
	for _, w := range h.all() {
		if w.held.due() {
			w.wake()
		}
		silent := w.silent()
		if before := w.was.Swap(silent); before && silent {
			w.lost.Store(true)
			w.wake()
		}
	}
}

func (h *hub) all() []*watcher {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Collect(maps.Keys(h.watchers))
}

// maintain keeps the prefixes of the watched addresses right and defends them, until ctx ends.
func (t *Type) maintain(ctx context.Context) error {
	go t.keepAligned(ctx)
	go t.defend(ctx)
	return netrepair.WatchAdditions(ctx, func(ip netip.Addr) {
		if !t.guarded(ip) {
			t.realignSoon()
		}
	})
}

func (h *hub) wake(which func(*watcher) bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for w := range h.watchers {
		if which(w) {
			w.wake()
		}
	}
}

// ended subscribes again if the subscription was not ended by us, until it succeeds, and lets all watchers look for what was missed.
func (h *hub) ended(stop chan struct{}) {
	select {
	case <-stop:
		return
	default:
	}
	time.Sleep(resubscribeSoon)
	h.mu.Lock()
	mine := h.stop == stop
	if mine {
		close(stop)
		h.stop = nil
	}
	h.mu.Unlock()
	for mine && !h.again() {
		time.Sleep(resubscribeLater)
		h.askGuard()
	}
}

// again subscribes for all watchers, and says whether there is nothing more to do: no watcher is left, or a new one has subscribed.
func (h *hub) again() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.stop != nil || len(h.watchers) == 0 {
		return true
	}
	next := make(chan struct{})
	links, err := h.subscribe(next)
	for w := range h.watchers {
		w.wake()
	}
	if err != nil {
		close(next)
		return false
	}
	h.stop = next
	go h.run(next, links)
	return true
}
