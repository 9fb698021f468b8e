package networkloadbalancer

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/addressguard"
	"github.com/quorate/quorate/pkg/balance"
	"github.com/quorate/quorate/pkg/balancing"
	"github.com/quorate/quorate/pkg/internal/netrepair"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/internal/addresslease"
	"github.com/quorate/quorate/pkg/resourcetype/ipaddress"
	"github.com/quorate/quorate/pkg/sharefilter"
)

// Name is the type's name in Resource.spec.type.
const Name = string(v1alpha1.TypeNetworkLoadBalancer)

// Hub is what keeps this host in agreement with the others; see balancing.Hub.
type Hub interface {
	Join(ctx context.Context, b balancing.Here, o balancing.Offer) error
	Adopt(ctx context.Context, b balancing.Here, o balancing.Offer, saved balance.Saved) error
	Leave(ctx context.Context, id string) error
	Withdraw(id string, remove func() error) error
}

// Type is the resource type NetworkLoadBalancer.
type Type struct {
	// ListLast, if set, supplies sharefilter.Config.ListedLast at each start.
	ListLast func() bool

	guard  addressguard.Guard
	hub    Hub
	strays resourcetype.StrayFinder
	offers func(uid string) (balancing.Offer, bool)
	make   func(sharefilter.Config) (sharefilter.Filter, error)
	// tables and onRepair are set by EnableRepair.
	tables   *netrepair.Tables
	onRepair func(what string)

	mu sync.Mutex
	// filters are those of what is here, by the resource's UID: each knows what it has put into the kernel.
	filters map[string]sharefilter.Filter
	// announcing ends the announcements of an address, by the resource's UID.
	announcing map[string]context.CancelFunc
}

// New returns the type. offers tells what this host has for a balancer now, by the API; false if that is not known.
func New(guard addressguard.Guard, hub Hub, offers func(uid string) (balancing.Offer, bool)) *Type {
	return &Type{
		guard: guard, hub: hub, offers: offers, filters: map[string]sharefilter.Filter{}, announcing: map[string]context.CancelFunc{},
		strays: ipaddress.NewStrayFinder(guard, clusterIP),
		make:   func(c sharefilter.Config) (sharefilter.Filter, error) { return sharefilter.New(c) },
	}
}

// filter is the one that has the balancer in the kernel, or a new one.
func (t *Type) filter(c sharefilter.Config) (sharefilter.Filter, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if f := t.filters[c.ID]; f != nil {
		return f, nil
	}
	f, err := t.make(c)
	if err == nil {
		t.filters[c.ID] = f
	}
	return f, err
}

func (t *Type) forget(id string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.filters, id)
}

var (
	_ resourcetype.Type      = (*Type)(nil)
	_ resourcetype.Guarded   = (*Type)(nil)
	_ resourcetype.Resident  = (*Type)(nil)
	_ resourcetype.Networked = (*Type)(nil)
	_ resourcetype.Checker   = (*Type)(nil)
)

// record is what the run state keeps of an instance, saved before anything is in the kernel.
type record struct {
	Config sharefilter.Config `json:"config"`
	Offer  balancing.Offer    `json:"offer"`
	Saved  balance.Saved      `json:"saved"`
}

func params(spec json.RawMessage) (*v1alpha1.NetworkLoadBalancer, netip.Prefix, error) {
	var s v1alpha1.ResourceSpec
	if err := json.Unmarshal(spec, &s); err != nil {
		return nil, netip.Prefix{}, fmt.Errorf("reading the spec: %w", err)
	}
	if s.NetworkLoadBalancer == nil {
		return nil, netip.Prefix{}, errors.New("the spec has no networkLoadBalancer")
	}
	address, err := netip.ParsePrefix(s.NetworkLoadBalancer.ClusterIP)
	if err != nil {
		return nil, netip.Prefix{}, fmt.Errorf("networkLoadBalancer.clusterIP: %w", err)
	}
	return s.NetworkLoadBalancer, address, nil
}

// Guarded implements resourcetype.Guarded.
func (t *Type) Guarded() {}

// Resident implements resourcetype.Resident.
func (t *Type) Resident() {}

// ClientNetwork implements resourcetype.Networked: a host that clients do not reach gives its share away.
func (t *Type) ClientNetwork(spec json.RawMessage) string {
	if b, _, err := params(spec); err == nil {
		return b.Network
	}
	return ""
}

// Check implements resourcetype.Checker.
func (t *Type) Check(_ context.Context, spec json.RawMessage) []resourcetype.Problem {
	if spec == nil {
		return nil
	}
	if _, _, err := params(spec); err != nil {
		return []resourcetype.Problem{{Reason: resourcetype.ReasonInvalidSpec, Message: err.Error()}}
	}
	return nil
}

// Online puts the address on this host, where it answers nobody yet, and has it join the others.
func (t *Type) Online(ctx context.Context, inst *resourcetype.Instance) error {
	b, address, err := params(inst.Spec)
	if err != nil {
		return fmt.Errorf("%s: %w", inst.Resource, err)
	}
	if err := t.Terminate(ctx, inst); err != nil {
		return err
	}
	offer, known := t.offers(inst.Resource.UID)
	if !known {
		return errors.New("the load balancer's configuration has not arrived from the API server yet")
	}
	link, err := ipaddress.Interface(b.Network, inst.Networks[b.Network].CIDRs, address)
	if err != nil {
		return err
	}
	r := record{Offer: offer, Config: sharefilter.Config{
		ID: inst.Resource.UID, Address: address, Link: link, Mode: sharefilter.Mode(b.Mode), Containers: inst.Containers,
		ListedLast: t.ListLast != nil && t.ListLast(),
		// Only Bridged containers are in the balancer's subnet, and the agent routes their replies through the host.
		KeepClientAddress: slices.ContainsFunc(slices.Collect(maps.Values(inst.Containers)), address.Contains),
	}}
	filter, err := t.filter(r.Config)
	if err != nil {
		return err
	}
	if err := inst.Save(r); err != nil {
		return err
	}
	if err := inst.MayStart(); err != nil {
		return fmt.Errorf("adding %s: %w", address.Addr(), err)
	}
	if err = t.guard.Add(address.Addr()); err == nil {
		err = filter.Install(ctx)
	}
	if err == nil {
		inst.Report("waiting for the other members to give this host a share of the traffic")
		err = t.hub.Join(ctx, here(inst, &r, filter), offer)
	}
	if err != nil {
		return errors.Join(err, t.Terminate(context.WithoutCancel(ctx), inst))
	}
	t.announce(inst, &r.Config)
	return nil
}

func here(inst *resourcetype.Instance, r *record, filter sharefilter.Filter) balancing.Here {
	return balancing.Here{
		ID: r.Config.ID, Self: model.Member{ID: inst.Node, Generation: inst.Generation}, Name: inst.NodeName, Filter: filter,
		Save: func(saved balance.Saved) error {
			if inst.SaveData == nil {
				return nil
			}
			return inst.SaveData(record{Config: r.Config, Offer: r.Offer, Saved: saved})
		},
	}
}

// drainLook is how often it is looked whether the last connection has ended, drainShown how often progress is told.
const (
	drainLook  = 100 * time.Millisecond
	drainShown = 5 * time.Second
)

// Offline has new clients answered by the others, and gives the connections that there are the time that drainTimeout allows; none when what answers
// them here has failed.
func (t *Type) Offline(ctx context.Context, inst *resourcetype.Instance) error {
	var r record
	if found, err := inst.LoadData(&r); err != nil || !found || r.Config.ID == "" {
		return err
	}
	err := t.hub.Leave(ctx, r.Config.ID)
	if errors.Is(err, balancing.ErrNotAdopted) { // an earlier agent had begun to stop it
		if err = t.Adopt(ctx, inst); err == nil {
			err = t.hub.Leave(ctx, r.Config.ID)
		}
	}
	if err != nil {
		inst.Log.Info("Failed to hand this host's clients over to the other members; stopping anyway", "reason", err.Error())
	}
	if err := t.drain(ctx, inst, &r); err != nil {
		return err
	}
	if proc.Detached(ctx) { // the next agent goes on draining
		return context.Cause(ctx)
	}
	return t.Terminate(ctx, inst)
}

func (t *Type) drain(ctx context.Context, inst *resourcetype.Instance, r *record) error {
	b, _, err := params(inst.Spec)
	if err != nil || b.DrainTimeout == nil {
		return err
	}
	filter, err := t.filter(r.Config)
	if err != nil {
		return err
	}
	if inst.ProviderFailed {
		return filter.CutConnections(ctx)
	}
	begun, shown := time.Now(), time.Time{}
	for {
		// A failed count does not show that the clients have left, so the drain continues.
		left, err := filter.Connections(ctx)
		expired := time.Since(begun) >= b.DrainTimeout.Duration
		switch {
		case err == nil && left == 0:
			return nil
		case err == nil && expired:
			inst.Log.Info("Drain timeout expired; closing the remaining connections", "connections", left, "after", b.DrainTimeout.Duration.String())
			return filter.CutConnections(ctx)
		case expired:
			inst.Log.Info("Drain timeout expired; the remaining connections cannot be listed", "reason", err.Error())
			return nil
		}

		if time.Since(shown) > min(drainShown, cmp.Or(inst.PendingTimeout/3, drainShown)) {
			count := strconv.Itoa(left)
			if err != nil {
				count = "an unknown number of"
			}
			inst.Report("draining %s connections, for at most %s", count, b.DrainTimeout.Duration)
			shown = time.Now()
		}
		if tick.Sleep(ctx, drainLook) != nil {
			return context.Cause(ctx)
		}
	}
}

// Terminate takes the address away from this host and tells the others.
func (t *Type) Terminate(ctx context.Context, inst *resourcetype.Instance) error {
	t.stopAnnouncing(inst.Resource.UID)
	var r record
	found, err := inst.LoadData(&r)
	if err != nil {
		return err
	}
	return t.hub.Withdraw(inst.Resource.UID, func() error {
		defer t.forget(inst.Resource.UID)
		if !found || r.Config.ID == "" {
			return nil // nothing of it ever was in the kernel
		}
		filter, err := t.filter(r.Config)
		if err != nil {
			return err
		}
		if err := filter.Remove(ctx); err != nil {
			return err
		}
		return t.guard.Remove(r.Config.Address.Addr())
	})
}

// LooksAlive says that the guard lets the address pass.
func (t *Type) LooksAlive(ctx context.Context, inst *resourcetype.Instance) error {
	var r record
	if found, err := inst.LoadData(&r); err != nil || !found {
		return errors.Join(err, errors.New("the address was not added"))
	}
	return addresslease.Check(ctx, inst, t.guard, r.Config.Address.Addr())
}

// IsAlive looks whether everything is in the kernel that belongs there.
func (t *Type) IsAlive(ctx context.Context, inst *resourcetype.Instance) error {
	if err := t.LooksAlive(ctx, inst); err != nil {
		return err
	}
	var r record
	if _, err := inst.LoadData(&r); err != nil {
		return err
	}
	filter, err := t.filter(r.Config)
	if err != nil {
		return err
	}
	return t.check(ctx, filter)
}

// Adopt goes on with the share that an earlier agent has left.
func (t *Type) Adopt(ctx context.Context, inst *resourcetype.Instance) error {
	if err := t.reinstall(ctx, inst); err != nil {
		return err
	}
	if err := t.IsAlive(ctx, inst); err != nil {
		return err
	}
	var r record
	if _, err := inst.LoadData(&r); err != nil {
		return err
	}
	if r.Saved.Plan == nil {
		return errors.New("the previous agent exited before the other members had agreed on this host's share")
	}
	filter, err := t.filter(r.Config)
	if err != nil {
		return err
	}
	if now, known := t.offers(inst.Resource.UID); known {
		r.Offer = now
	}
	return t.hub.Adopt(ctx, here(inst, &r, filter), r.Offer, r.Saved)
}
