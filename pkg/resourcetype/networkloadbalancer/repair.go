package networkloadbalancer

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/quorate/quorate/pkg/addressguard"
	"github.com/quorate/quorate/pkg/internal/netrepair"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/sharefilter"
)

// repairing is the filter of a Type with repair enabled.
type repairing struct {
	*sharefilter.Kernel
	config sharefilter.Config
}

// EnableRepair makes balancers write through tables and restore what other programs remove. Call it before any other method.
func (t *Type) EnableRepair(tables *netrepair.Tables, onRepair func(what string)) {
	t.tables, t.onRepair = tables, onRepair
	t.make = func(c sharefilter.Config) (sharefilter.Filter, error) {
		k, err := sharefilter.NewRepairing(c, tables)
		return &repairing{Kernel: k, config: c}, err
	}
}

// IDs lists the balancers on this host.
func (t *Type) IDs() []string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Collect(maps.Keys(t.filters))
}

// RepairRules rewrites a balancer's rules. It deletes those of a balancer that is not here, unless awaited says that it is about to be
// adopted.
func (t *Type) RepairRules(id string, awaited func(id string) bool) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if f, ok := t.filters[id].(*repairing); ok {
		return f.RepairRules()
	}
	if awaited(id) {
		return nil
	}
	return sharefilter.DeleteTables(id, t.tables)
}

// RepairInterfaces restores the addresses and routes of all balancers that hold a lease.
func (t *Type) RepairInterfaces() (err error) {
	t.mu.Lock()
	all := slices.Collect(maps.Values(t.filters))
	t.mu.Unlock()
	for _, f := range all {
		err = errors.Join(err, t.repairInterface(f))
	}
	return err
}

func (t *Type) repairInterface(filter sharefilter.Filter) error {
	f, ok := filter.(*repairing)
	if !ok || t.guard.State(f.config.Address.Addr()) != addressguard.Leased {
		return nil
	}
	repaired, err := f.RepairInterface()
	if repaired && err == nil {
		t.onRepair("load balancer address " + f.config.Address.Addr().String() + " on " + f.config.Link)
	}
	return err
}

// check repairs before it fails, because a health check can run between a removal and its notification.
func (t *Type) check(ctx context.Context, filter sharefilter.Filter) error {
	err := filter.Check(ctx)
	f, ok := filter.(*repairing)
	if err == nil || !ok || !f.Installed() {
		return err
	}
	if err := f.CheckCarrier(); err != nil {
		return resourcetype.Unmet(model.PreconditionNetwork, err)
	}
	return errors.Join(f.RepairRules(), t.repairInterface(f))
}

// reinstall restores the guard and the rules of a balancer that is being adopted: the firewall may have been reloaded while no agent ran.
func (t *Type) reinstall(ctx context.Context, inst *resourcetype.Instance) error {
	var r record
	if _, err := inst.LoadData(&r); err != nil || t.tables == nil || r.Saved.Plan == nil {
		return err
	}
	if ip := r.Config.Address.Addr(); t.guard.State(ip) == addressguard.Unmanaged {
		if err := t.guard.Add(ip); err != nil {
			return err
		}
	}
	filter, err := t.filter(r.Config)
	if err != nil {
		return err
	}
	return filter.Set(ctx, r.Saved.Held)
}
