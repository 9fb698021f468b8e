package sharefilter

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/google/nftables"
	"github.com/google/nftables/binaryutil"
	mdnetlink "github.com/mdlayher/netlink"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/balance"
	"github.com/quorate/quorate/pkg/internal/netrepair"
)

const (
	// chunk is how many elements go into one message, whose attributes have 16-bit lengths.
	chunk = 1024
	// buffer is room for a transaction, and for its acknowledgements.
	buffer = 16 << 20
)

// Kernel is the Filter of this network namespace. It is safe for concurrent use.
type Kernel struct {
	cfg Config
	// tables is nil unless the filter is from NewRepairing.
	tables *netrepair.Tables

	mu sync.Mutex
	// set is what this process has put there last; nil when it is not known what there is.
	set *layout
	// removed keeps a late Set from recreating the rules after Remove.
	removed bool
}

// New returns the filter of a balancer. It changes nothing: what an earlier process has set goes on.
func New(cfg Config) (*Kernel, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	return &Kernel{cfg: cfg}, nil
}

// Install implements Filter. The rules come first, so that nothing is answered meanwhile.
func (k *Kernel) Install(ctx context.Context) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if err := ctx.Err(); err != nil {
		return err
	}
	p, err := openPort(&k.cfg)
	if err != nil {
		return err
	}
	covered, err := p.look() // before an address that is somebody else's is silenced
	if err != nil {
		return err
	}
	l := k.layoutFor(p, nil)
	if err := k.replace(l, true); err != nil {
		return fmt.Errorf("installing the nftables rules of the balanced address %s: %w", k.cfg.Address.Addr(), err)
	}
	k.set, k.removed = l, false
	return p.put(covered)
}

// Set implements Filter.
func (k *Kernel) Set(ctx context.Context, h *balance.Holding) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if err := ctx.Err(); err != nil {
		return err
	}
	if err := k.cfg.knows(h); err != nil {
		return err
	}
	p, err := openPort(&k.cfg)
	if err != nil {
		return err
	}
	l := k.layoutFor(p, h)
	same := k.set != nil && k.set.sameStructure(l)
	if same {
		err = k.change(l)
	}
	if !same || err != nil {
		err = k.replace(l, k.tables != nil && !k.removed)
	}
	if err != nil {
		k.set = nil // what is there is not known for sure
		if errors.Is(err, unix.ENOENT) {
			return fmt.Errorf("the rules of the balanced address %s are not in nftables: install them first", k.cfg.Address.Addr())
		}
		return fmt.Errorf("updating this host's share of the balanced address %s: %w", k.cfg.Address.Addr(), err)
	}
	k.set = l
	return k.forgetMoved()
}

// layoutFor returns the rules for a holding on this host's interface and kernel.
func (k *Kernel) layoutFor(p *port, held *balance.Holding) *layout {
	return newLayout(&k.cfg, state{held: held, bridge: p.isBridge(), unlabelled: lacksLabels()})
}

// knows reports a holding that speaks of containers without address.
func (c *Config) knows(h *balance.Holding) error {
	if h == nil {
		return nil
	}
	for _, name := range h.Containers {
		if name != "" && !c.Containers[name].IsValid() {
			return fmt.Errorf("the address of container %q, which should serve %s, is unknown", name, c.Address.Addr())
		}
	}
	return nil
}

// transaction runs f on a connection of its own: one that has seen a failed transaction is not used again.
func transaction(f func(*nftables.Conn) error) error {
	c, err := nftables.New(nftables.WithSockOptions(func(c *mdnetlink.Conn) error {
		return errors.Join(c.SetReadBuffer(buffer), c.SetWriteBuffer(buffer))
	}))
	if err != nil {
		return fmt.Errorf("connecting to nftables: %w", err)
	}
	if err := f(c); err != nil {
		return err
	}
	return c.Flush()
}

// Remove implements Filter. Nothing is answered meanwhile, and as long as frames arrive the rules keep the host from forwarding their packets.
func (k *Kernel) Remove(ctx context.Context) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if err := ctx.Err(); err != nil {
		return err
	}
	k.set, k.removed = nil, true
	if err := k.withdraw(); err != nil {
		return err
	}
	if k.tables != nil {
		return DeleteTables(k.cfg.ID, k.tables)
	}
	for _, family := range families {
		err := transaction(func(c *nftables.Conn) error {
			c.DelTable(&nftables.Table{Name: k.cfg.table(), Family: family})
			return nil
		})
		if err != nil && !errors.Is(err, unix.ENOENT) {
			return fmt.Errorf("removing the rules of the balanced address %s: %w", k.cfg.Address.Addr(), err)
		}
	}
	return nil
}

// withdraw takes the address from its interface. It does nothing to one that this balancer has not put there.
func (k *Kernel) withdraw() error {
	p, err := openPort(&k.cfg)
	var gone netlink.LinkNotFoundError
	if errors.As(err, &gone) {
		return nil
	}
	if err != nil {
		return err
	}
	present, err := p.present()
	if err != nil {
		return err
	}
	if len(present) > 0 {
		if err := k.replace(k.layoutFor(p, nil), true); err != nil {
			return fmt.Errorf("blocking traffic to the balanced address %s: %w", k.cfg.Address.Addr(), err)
		}
	}
	if err := p.remove(present); err != nil || len(present) == 0 {
		return err
	}
	// Of connections that go on elsewhere nothing must be known here if the address comes back.
	return k.forget(func(*netlink.ConntrackFlow) bool { return true })
}

// families are those that a balancer may have tables in.
var families = []nftables.TableFamily{
	nftables.TableFamilyIPv4, nftables.TableFamilyIPv6, nftables.TableFamilyARP, nftables.TableFamilyBridge, nftables.TableFamilyNetdev,
}

// Check implements Filter.
func (k *Kernel) Check(ctx context.Context) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if err := ctx.Err(); err != nil {
		return err
	}
	p, err := openPort(&k.cfg)
	if err != nil {
		return err
	}
	if err := p.check(); err != nil {
		return err
	}
	l := k.set
	if l == nil {
		l = k.layoutFor(p, &balance.Holding{Rest: balance.Nobody}) // the chains that there are in any case
	}
	c, err := nftables.New()
	if err != nil {
		return fmt.Errorf("connecting to nftables: %w", err)
	}
	for _, ch := range l.chains {
		rules, err := c.GetRules(ch.Table, ch.Chain)
		if err != nil || len(rules) == 0 || k.set != nil && len(rules) != len(ch.rules) {
			return fmt.Errorf("rules of the balanced address %s are missing in nftables (table %s, chain %s): another program removed them",
				k.cfg.Address.Addr(), ch.Table.Name, ch.Name)
		}
	}
	return nil
}

// replace puts a layout in the place of whatever is there. It fails if there is nothing, unless it is to be made.
func (k *Kernel) replace(l *layout, create bool) error { return k.replaceWith(k.write, l, create) }

func (k *Kernel) replaceWith(write func(netrepair.Transaction) error, l *layout, create bool) error {
	busy, err := k.stillBusy(l)
	if err != nil {
		return err
	}
	return write(func(c *nftables.Conn) error {
		for _, t := range l.tables {
			if create {
				c.AddTable(t) // what is not there cannot be deleted
			}
			c.DelTable(t)
			c.AddTable(t)
		}
		for _, s := range l.sets {
			if err := c.AddSet(s.Set, nil); err != nil {
				return err
			}
			if err := changeSet(c, s.Set, make([][]byte, len(s.values)), s.values); err != nil {
				return err
			}
		}
		for rule, s := range l.busy {
			if err := c.AddSet(s, nil); err != nil {
				return err
			}
			if err := inChunks(busy[rule], func(part []nftables.SetElement) error { return c.SetAddElements(s, part) }); err != nil {
				return err
			}
		}
		for _, ch := range l.chains {
			c.AddChain(ch.Chain)
		}
		for _, ch := range l.chains {
			for _, r := range ch.rules {
				c.AddRule(&nftables.Rule{Table: ch.Table, Chain: ch.Chain, Exprs: r})
			}
		}
		return nil
	})
}

// change brings the sets of the layout that is there to what they are in another one of the same structure.
func (k *Kernel) change(l *layout) error {
	return k.write(func(c *nftables.Conn) error {
		for i, s := range l.sets {
			if err := changeSet(c, s.Set, k.set.sets[i].values, s.values); err != nil {
				return err
			}
		}
		return nil
	})
}

func changeSet(c *nftables.Conn, s *nftables.Set, from, to [][]byte) error {
	var out, in []nftables.SetElement
	for bucket := range to {
		old, value := from[bucket], to[bucket]
		if (old == nil) == (value == nil) && string(old) == string(value) {
			continue
		}
		key := binaryutil.NativeEndian.PutUint32(uint32(bucket))
		if old != nil {
			out = append(out, nftables.SetElement{Key: key})
		}
		if value != nil {
			in = append(in, nftables.SetElement{Key: key, Val: value})
		}
	}
	return errors.Join(
		inChunks(out, func(part []nftables.SetElement) error { return c.SetDeleteElements(s, part) }),
		inChunks(in, func(part []nftables.SetElement) error { return c.SetAddElements(s, part) }))
}

func inChunks(elements []nftables.SetElement, f func([]nftables.SetElement) error) error {
	for part := range slices.Chunk(elements, chunk) {
		if err := f(part); err != nil {
			return err
		}
	}
	return nil
}
