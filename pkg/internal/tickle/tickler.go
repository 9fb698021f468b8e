package tickle

import (
	"bytes"
	"context"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/go-logr/logr"
)

const (
	// scanInterval is how often the owner lists its connections. After a slow scan it pauses for scanPause times the scan's
	// duration instead, up to resendInterval.
	scanInterval, scanPause = time.Second, 50
	// resendInterval is how often an unchanged list is sent again, for agents that have missed it or restarted.
	resendInterval = 5 * time.Second
	// listLifetime is how long a list is kept for an address that no host holds.
	listLifetime = time.Hour
	// logInterval is how often the same failure is logged.
	logInterval = 10 * time.Minute
)

// Tickler shares the connections of this host's addresses, and tickles those that it takes over. Only Run does I/O, so the
// other methods never block for long.
type Tickler struct {
	log       logr.Logger
	broadcast func(message []byte)
	network   network
	wake      chan struct{}

	mu   sync.Mutex
	held map[netip.Addr]*address
	// known has the last list of each address, whichever host made it.
	known map[netip.Addr]knownList

	// The remaining fields belong to Run.
	scanDue, resendDue time.Time
	sent               []byte
	logged             map[string]time.Time
}

// address is a virtual IP that is online on this host.
type address struct {
	leased   func() bool
	takeover takeover
}

type knownList struct {
	connections []connection
	at          time.Time
}

// New returns a Tickler. broadcast sends a message to the Receive method of all other agents; it may lose the message.
func New(log logr.Logger, broadcast func(message []byte)) *Tickler {
	return &Tickler{
		log: log, broadcast: broadcast, network: newGate(kernel{}), wake: make(chan struct{}, 1),
		held: map[netip.Addr]*address{}, known: map[netip.Addr]knownList{}, logged: map[string]time.Time{},
	}
}

// Hold reports that ip is online on this host, which tickles its known connections. Repeated calls do nothing. Nothing is sent
// for the address while leased returns false.
func (t *Tickler) Hold(ip netip.Addr, leased func() bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.held[ip] != nil {
		return
	}
	a := &address{leased: leased}
	a.takeover.add(time.Now(), t.known[ip].connections)
	t.held[ip] = a
	t.wakeUp()
}

// Release undoes Hold. The address's last list stays known, in case the address starts on this host again.
func (t *Tickler) Release(ip netip.Addr) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.held, ip)
}

// Receive takes a message from another agent.
func (t *Tickler) Receive(message []byte) error {
	received, err := decode(message)
	if err != nil {
		return err
	}
	now := time.Now()
	t.mu.Lock()
	defer t.mu.Unlock()
	t.remember(now, received)
	for ip, list := range received {
		if a := t.held[ip]; a != nil { // the address moved faster than its previous owner's message
			a.takeover.add(now, list)
			t.wakeUp()
		}
	}
	return nil
}

// Known returns the number of connections that this host would tickle if it started every address now.
func (t *Tickler) Known() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	count := 0
	for _, k := range t.known {
		count += len(k.connections)
	}
	return count
}

// remember needs the lock.
func (t *Tickler) remember(now time.Time, l lists) {
	for ip, list := range l {
		t.known[ip] = knownList{connections: list, at: now}
	}
	maps.DeleteFunc(t.known, func(_ netip.Addr, k knownList) bool { return len(k.connections) == 0 || now.Sub(k.at) > listLifetime })
}

func (t *Tickler) wakeUp() {
	select {
	case t.wake <- struct{}{}:
	default:
	}
}

// Run works until ctx ends. It sleeps while this host holds no address.
func (t *Tickler) Run(ctx context.Context) {
	for {
		var timeout <-chan time.Time
		if next, busy := t.step(time.Now()); busy {
			timeout = time.After(time.Until(next))
		}
		select {
		case <-ctx.Done():
			return
		case <-t.wake:
		case <-timeout:
		}
	}
}

// step does what is due, and returns when to call it again. It returns false if this host holds no address.
func (t *Tickler) step(now time.Time) (time.Time, bool) {
	t.mu.Lock()
	held := maps.Clone(t.held)
	t.mu.Unlock()
	if len(held) == 0 {
		return time.Time{}, false
	}
	maps.DeleteFunc(held, func(_ netip.Addr, a *address) bool { return !a.leased() })
	if len(held) == 0 {
		return now.Add(scanInterval), true
	}
	if !t.nextTickle(held, now.Add(1)).After(now) {
		t.tickle(now, held)
	}
	if !t.scanDue.After(now) {
		t.share(now, held)
	}
	return t.nextTickle(held, t.scanDue), true
}

func (t *Tickler) nextTickle(held map[netip.Addr]*address, limit time.Time) time.Time {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, a := range held {
		limit = a.takeover.next(limit)
	}
	return limit
}

// tickle sends the tickles that are due, except for connections that are open on this host.
func (t *Tickler) tickle(now time.Time, held map[netip.Addr]*address) {
	listening, err := t.network.listeners()
	t.report(now, "Failed to list listening sockets; tickle ACKs are delayed", err)
	due := lists{}
	t.mu.Lock()
	for ip, a := range held {
		if list := a.takeover.step(now, ip, listening); len(list) > 0 {
			due[ip] = list
		}
	}
	t.mu.Unlock()
	if len(due) == 0 {
		return
	}
	open, _ := t.network.connections(keys(due)) // share reports the error, and tickling an open connection is harmless
	for ip, list := range due {
		slices.SortFunc(open[ip], connection.compare)
		list = slices.DeleteFunc(list, func(c connection) bool {
			_, found := slices.BinarySearchFunc(open[ip], c, connection.compare)
			return found
		})
		if len(list) > 0 {
			t.report(now, "Failed to send tickle ACKs; some clients will reconnect only after their own timeout", t.network.tickle(ip, list))
		}
	}
}

// share sends this host's lists to the other agents.
func (t *Tickler) share(now time.Time, held map[netip.Addr]*address) {
	began := time.Now()
	own, err := t.network.connections(keys(held))
	t.scanDue = now.Add(min(max(scanInterval, scanPause*time.Since(began)), resendInterval))
	if err != nil {
		t.report(now, "Failed to list TCP connections; the next owner cannot send tickle ACKs", err)
		return
	}
	t.mu.Lock()
	for ip, a := range held {
		if t.held[ip] != a { // released during the scan, which may have missed connections that the stop closed
			delete(own, ip)
			continue
		}
		// Pending connections stay on the list, in case this host fails before their clients are tickled.
		list := own[ip]
		for _, p := range a.takeover {
			list = append(list, p.connection)
		}
		own[ip] = list
	}
	t.mu.Unlock()
	if dropped := own.limit(); dropped > 0 && t.mayLog(now, "limit") {
		t.log.Info("Too many TCP connections to share; after a failover some clients will get no tickle ACK",
			"omitted", dropped, "limitPerAddress", MaxPerAddress, "limitPerHost", MaxPerHost)
	}
	t.mu.Lock()
	t.remember(now, own)
	t.mu.Unlock()
	empty := !slices.ContainsFunc(slices.Collect(maps.Values(own)), func(list []connection) bool { return len(list) > 0 })
	if message := own.encode(); !bytes.Equal(message, t.sent) || !empty && !t.resendDue.After(now) {
		t.sent, t.resendDue = message, now.Add(resendInterval)
		t.broadcast(message)
	}
}

func keys[V any](m map[netip.Addr]V) map[netip.Addr]bool {
	set := make(map[netip.Addr]bool, len(m))
	for ip := range m {
		set[ip] = true
	}
	return set
}

func (t *Tickler) report(now time.Time, message string, err error) {
	if err != nil && t.mayLog(now, message) {
		t.log.Error(err, message)
	}
}

func (t *Tickler) mayLog(now time.Time, key string) bool {
	if last, found := t.logged[key]; found && now.Sub(last) < logInterval {
		return false
	}
	t.logged[key] = now
	return true
}
