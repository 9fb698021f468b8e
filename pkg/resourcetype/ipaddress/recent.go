package ipaddress

import (
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/vishvananda/netlink"
)

const (
	// recentFor is how long one look at all addresses of the host serves the health checks of hundreds of resources: what goes away between two looks
	// is what Watch sees at once.
	recentFor = 5 * time.Second
	// placesFor is how long one serves the choice of interfaces. A thousand addresses that come at once would each go through all others.
	placesFor = 500 * time.Millisecond
)

// recent is the last look.
type recent struct {
	// virtual reports whether an address belongs to a resource. It may be nil.
	virtual func(netip.Addr) bool

	mu   sync.Mutex
	look *look
	// added are the addresses that this process has brought since then.
	added map[netip.Addr]bool
}

// look is what the host had at a moment.
type look struct {
	at time.Time
	// up are the names of the interfaces with a carrier, on the interfaces that have an address.
	up map[int]string
	on map[netip.Addr][]int
	// nets are the addresses that say on which network an interface is.
	nets []located
}

type located struct {
	prefix netip.Prefix
	link   int
}

// has says that the address was on the interface a moment ago, and that this had a carrier. False says nothing: the kernel is to be asked.
func (r *recent) has(ip netip.Addr, link string) bool {
	l, err := r.within(recentFor)
	return err == nil && slices.ContainsFunc(l.on[ip], func(index int) bool { return l.up[index] == link })
}

// within returns a look that is no older than age. Those who ask meanwhile wait for the same one.
func (r *recent) within(age time.Duration) (*look, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.look != nil && time.Since(r.look.at) <= age {
		return r.look, nil
	}
	var err error
	r.look, err = lookAround(r.virtual)
	clear(r.added)
	return r.look, err
}

// note remembers an address that was just added.
func (r *recent) note(ip netip.Addr) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.added == nil {
		r.added = map[netip.Addr]bool{}
	}
	r.added[ip] = true
}

func (r *recent) isNew(ip netip.Addr) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.added[ip]
}

// forget has the kernel asked again: something is not as it was, and whoever looks next must not hear the old answer.
func (r *recent) forget() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.look = nil
}

func lookAround(virtual func(netip.Addr) bool) (*look, error) {
	l := &look{at: time.Now(), up: map[int]string{}}
	links, err := netlink.LinkList()
	if err != nil {
		return nil, fmt.Errorf("listing the interfaces of this host: %w", err)
	}
	for _, link := range links {
		if carrier("", link) == nil {
			l.up[link.Attrs().Index] = link.Attrs().Name
		}
	}
	addrs, err := addresses(netlink.FAMILY_ALL)
	if err != nil {
		return nil, err
	}
	l.on = make(map[netip.Addr][]int, len(addrs))
	for i := range addrs {
		own, ok := prefixOf(&addrs[i])
		if !ok {
			continue
		}
		l.on[own.Addr()] = append(l.on[own.Addr()], addrs[i].LinkIndex)
		// Another address of the cluster says nothing: it goes away.
		if !own.IsSingleIP() && (virtual == nil || !virtual(own.Addr())) {
			l.nets = append(l.nets, located{own, addrs[i].LinkIndex})
		}
	}
	return l, nil
}
