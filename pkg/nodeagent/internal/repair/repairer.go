package repair

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/go-logr/logr"
	"golang.org/x/sys/unix"
	"golang.org/x/time/rate"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/pkg/addressguard"
	"github.com/quorate/quorate/pkg/internal/netrepair"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/nodeagent/internal/clusterstate"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/privatenet"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/ipaddress"
	"github.com/quorate/quorate/pkg/resourcetype/networkloadbalancer"
	"github.com/quorate/quorate/pkg/runstate"
	"github.com/quorate/quorate/pkg/sharefilter"
)

const (
	problemNotRepaired = "NetworkNotRepaired"
	// repairRetry is the interval between attempts at a failed repair, and the timeout of one attempt.
	repairRetry = time.Second
	// repairsPerSecond bounds the cost of a program that undoes every repair.
	repairsPerSecond = 200
)

// EventWriter writes Events to the API server.
type EventWriter interface {
	WarnAboutNode(ctx context.Context, node *v1alpha1.Node, w kube.Warning) error
}

// Config configures a Repairer.
type Config struct {
	Log              logr.Logger
	NodeName, RunDir string
	Store            *runstate.Store
	Problems         *state.Problems
	API              clusterstate.API
	Events           EventWriter
}

// Repairer watches the host's network configuration and restores the agent's part of it.
type Repairer struct {
	cfg       Config
	events    *eventRecorder
	tables    *netrepair.Tables
	guard     *addressguard.Kernel
	balancers *networkloadbalancer.Type
	wake      chan struct{}
	changes   <-chan netrepair.Change

	mu      sync.Mutex
	pending damage
}

// New returns a repairer. Call Open and Attach before Run.
func New(cfg Config) *Repairer {
	r := &Repairer{cfg: cfg, wake: make(chan struct{}, 1), pending: damage{tables: map[string]string{}}}
	r.events = newEventRecorder(cfg.Log, r.writeNodeEvent)
	return r
}

// Guard returns the address guard. It is valid after Open has succeeded.
func (r *Repairer) Guard() addressguard.Guard { return r.guard }

// Pinned reports whether the tables survive a firewall reload. It is valid after Open has succeeded.
func (r *Repairer) Pinned() bool { return r.tables.Pinned() }

// damage is what awaits repair.
type damage struct {
	// tables maps a table to the program that changed it; empty if the table is only rewritten as a precaution.
	tables     map[string]string
	addresses  []netip.Prefix
	interfaces bool
}

// Open sets up the address guard and starts to watch the tables. With pin, it also keeps copies of them that last until the process
// exits. If Open fails, Run only writes Events.
func (r *Repairer) Open(ctx context.Context, pin bool) error {
	tables, err := netrepair.Open(pin)
	if err != nil {
		return err
	}
	// Subscribe first, so that no change falls between adopting the tables and watching them.
	changes := make(chan netrepair.Change)
	err = tables.Watch(ctx, func(c netrepair.Change) {
		select {
		case changes <- c:
		case <-ctx.Done():
		}
	})
	if err == nil {
		r.guard, err = addressguard.NewRepairing(tables)
	}
	if err != nil {
		return errors.Join(err, tables.Close())
	}
	r.tables, r.changes = tables, changes
	return nil
}

func (r *Repairer) reportConflicts(conflicts []ipaddress.ConflictError) {
	var list []v1alpha1.AgentProblem
	for _, c := range conflicts {
		p := v1alpha1.AgentProblem{Reason: problem.AddressConflict, Object: c.Address.String(), Message: c.Error()}
		list = append(list, p)
	}
	r.cfg.Problems.Set(problem.AddressConflict, list)
}

// Attach connects the resource types that repair in place.
func (r *Repairer) Attach(types *resourcetype.Registry) {
	for _, name := range types.Names() {
		t, _ := types.Get(name)
		switch t := t.(type) {
		case *ipaddress.Type:
			t.OnRepair(r.events.addressRestored)
			t.OnConflicts(r.reportConflicts)
		case *networkloadbalancer.Type:
			if r.balancers = t; r.tables != nil {
				t.EnableRepair(r.tables, r.events.addressRestored)
			}
		}
	}
}

// Run repairs until ctx ends. The guard is repaired here, so that it never waits for a slower repair.
func (r *Repairer) Run(ctx context.Context) {
	var workers sync.WaitGroup
	defer workers.Wait()
	workers.Go(func() { r.events.run(ctx) })
	if r.tables == nil {
		return
	}
	if err := netrepair.WatchRemovals(ctx, r.onRemoval); err != nil {
		r.cfg.Log.Error(err, "Failed to watch addresses; only health checks restore those of load balancers")
	}
	workers.Go(func() { r.work(ctx) })
	r.suspectAll() // a ruleset loaded at boot may hold stale tables
	for limit := rate.NewLimiter(repairsPerSecond, repairsPerSecond); limit.Wait(ctx) == nil; {
		select {
		case <-ctx.Done():
			return
		case c := <-r.changes:
			if c.Missed {
				r.repairGuard(ctx, "")
				r.suspectAll()
			}
			for _, table := range c.Tables {
				if by := cmp.Or(c.Program, "another program"); table == addressguard.Table {
					r.repairGuard(ctx, by)
				} else {
					r.note(func(d *damage) { d.tables[table] = by })
				}
			}
		}
	}
}

func (r *Repairer) repairGuard(ctx context.Context, by string) {
	if r.repairTable(ctx, addressguard.Table, by) != nil {
		r.note(func(d *damage) { d.tables[addressguard.Table] = by })
	}
}

// suspectAll queues every table other than the guard's that exists or should exist.
func (r *Repairer) suspectAll() {
	names, err := netrepair.Shared()
	if err != nil {
		r.cfg.Log.Error(err, "Failed to list nftables tables; stale ones may remain")
	}
	for _, id := range r.balancers.IDs() {
		names = append(names, sharefilter.TableOfID(id))
	}
	r.note(func(d *damage) {
		for _, name := range append(names, privatenet.Table) {
			if _, queued := d.tables[name]; !queued && name != addressguard.Table {
				d.tables[name] = ""
			}
		}
	})
}

func (r *Repairer) onRemoval(removal netrepair.Removal) {
	if removal.Table != 0 && removal.Table != unix.RT_TABLE_MAIN {
		return
	}
	r.note(func(d *damage) {
		d.interfaces = true
		if removal.Address.IsValid() {
			d.addresses = append(d.addresses, removal.Address)
		}
	})
}

func (r *Repairer) note(change func(*damage)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	change(&r.pending)
	select {
	case r.wake <- struct{}{}:
	default:
	}
}

// work repairs queued damage, and retries what fails.
func (r *Repairer) work(ctx context.Context) {
	todo := damage{tables: map[string]string{}}
	var retry <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case <-r.wake:
		case <-retry:
		}
		r.mu.Lock()
		maps.Copy(todo.tables, r.pending.tables)
		todo.addresses, todo.interfaces = append(todo.addresses, r.pending.addresses...), todo.interfaces || r.pending.interfaces
		r.pending = damage{tables: map[string]string{}}
		r.mu.Unlock()
		switch err := r.repair(ctx, &todo); {
		case err == nil:
			retry = nil
			r.cfg.Problems.SetOne(problemNotRepaired, "", "")
		case retry != nil: // a single failure may be a race with the other program
			r.cfg.Problems.SetOne(problemNotRepaired, "", "failed to restore network configuration that another program changed: "+err.Error())
			retry = time.After(repairRetry)
		default:
			retry = time.After(netrepair.Settle)
		}
	}
}

// repair removes from d what it has repaired.
func (r *Repairer) repair(ctx context.Context, d *damage) (failures error) {
	ctx, cancel := context.WithTimeout(ctx, repairRetry)
	defer cancel()
	done := func(err error) bool {
		failures = errors.Join(failures, err)
		return err == nil
	}
	maps.DeleteFunc(d.tables, func(table, by string) bool { return done(r.repairTable(ctx, table, by)) })
	if d.interfaces {
		time.Sleep(netrepair.Settle)
		d.interfaces = !done(r.balancers.RepairInterfaces())
	}
	d.addresses = slices.DeleteFunc(d.addresses, func(address netip.Prefix) bool {
		repaired, err := privatenet.RepairGateway(ctx, r.cfg.RunDir, address)
		if repaired {
			r.events.addressRestored("private network gateway " + address.String())
		}
		return done(err)
	})
	return failures
}

func (r *Repairer) repairTable(ctx context.Context, table, by string) (err error) {
	changed := true
	switch id, balancer := sharefilter.IDOfTable(table); {
	case table == addressguard.Table:
		err = r.guard.Repair()
	case table == privatenet.Table:
		changed, err = privatenet.RepairRules(ctx, r.cfg.RunDir, r.tables)
	case balancer:
		err = r.balancers.RepairRules(id, r.recorded)
	default:
		return nil
	}
	if err == nil && changed && by != "" {
		r.events.add(reasonRulesRestored, fmt.Sprintf("table %s (changed by %q)", table, by))
	}
	return err
}

// recorded reports whether the run state has, or may have, a live resource with the UID.
func (r *Repairer) recorded(uid string) bool {
	records, err := r.cfg.Store.Resources()
	for _, record := range records {
		if record.Resource.UID == uid && record.Live() {
			return true
		}
	}
	return err != nil
}
