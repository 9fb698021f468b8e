package load

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/overview"
	"github.com/quorate/quorate/pkg/snapshot"
)

const (
	// ManagerLease is the name of the Lease that the leading manager renews.
	ManagerLease = "quorate-manager"
	// Renewal is the time within which a live manager or reporter renews its Lease. Both do so every 2 s.
	Renewal = 3 * time.Second
	// SilenceTimeout is the age at which a Lease counts as abandoned. A failover of its holder leaves a gap of up to 4.5 s.
	SilenceTimeout = 7 * time.Second
	// leasePoll is the interval between reads while a renewal is overdue.
	leasePoll = 250 * time.Millisecond
)

// leaseHistory is what this process has seen of one Lease. Only differences between its local times are used.
type leaseHistory struct {
	LeaseReading
	renewed time.Time
	// watchedSince is the start of the current series of successful reads.
	watchedSince time.Time
	silent       bool
	// absent says that the Lease has been missing for longer than a live holder needs to create it.
	absent bool
}

// observe records a reading, and reports whether it is clear yet that the holder is alive or silent. The holder counts as
// silent only after this process has watched it miss a renewal, because the clocks of several API servers may differ.
func (h *leaseHistory) observe(r LeaseReading, now time.Time) bool {
	switch {
	case h.watchedSince.IsZero():
		h.watchedSince, h.renewed = now, now.Add(-r.Age)
		if r.Age < -time.Second { // written in the future: the age is unknown
			h.renewed = now.Add(Renewal - SilenceTimeout)
		}
	case !r.Renewal.Equal(h.Renewal), r.forbidden:
		h.renewed = now
	}
	age, exists := now.Sub(h.renewed), !r.Renewal.IsZero()
	h.LeaseReading = r
	h.silent = exists && age >= SilenceTimeout && now.Sub(h.watchedSince) >= Renewal
	h.absent = !exists && age >= Renewal-2*leasePoll
	return !exists || h.silent || age < SilenceTimeout-Renewal
}

// Freshness finds out whether the manager and the reporters still keep the statuses up to date. A nil Freshness stands
// for saved objects, and reports no silence.
type Freshness struct {
	get    LeaseGetter
	leases map[string]*leaseHistory
	// answered is when the API server last answered.
	answered    time.Time
	unreachable bool
	// failures counts the polls that failed.
	failures int
	// ofHost is set, and nothing else, if the objects are from the local agent.
	ofHost *overview.Silence
}

// CheckFreshness reads the Leases of live clusters.
func (in *Source) CheckFreshness(ctx context.Context, clusters ...*snapshot.Objects) error {
	if !in.Live() {
		return nil
	}
	if state := in.Outage(); state != nil {
		in.Fresh = HostFreshness(state)
		return nil
	}
	if in.Fresh == nil {
		get, err := newLeaseGetter(in.Env)
		if err != nil {
			return err
		}
		in.Fresh = NewFreshness(get)
	}
	in.Fresh.Track(ctx, clusters)
	return nil
}

// WarnIfStale prints a warning for each reason why the objects may be out of date.
func (in *Source) WarnIfStale(c *cobra.Command, clusters ...*snapshot.Objects) error {
	if err := in.CheckFreshness(c.Context(), clusters...); err != nil {
		return err
	}
	for _, o := range clusters {
		c.PrintErr(staleWarnings(o, in.Fresh.Silence(o.Name)))
	}
	return nil
}

func staleWarnings(o *snapshot.Objects, silence overview.Silence) string {
	const format = "warning: using the last known state of %s: %s (%s)\n"
	var text strings.Builder
	for _, f := range overview.Stale(o, silence) {
		fmt.Fprintf(&text, format, f.Object(), f.Message, f.Reason)
	}
	apiLags := silence.Host == "" && o.JournalPending()
	if apiLags && text.Len() == 0 {
		risk := problem.Cluster.Find(problem.DecisionsNotRecorded).Risk
		return fmt.Sprintf(format, "qcl/"+o.Name, risk, problem.DecisionsNotRecorded)
	}
	return text.String()
}

// NewFreshness returns a Freshness that reads Leases with get.
func NewFreshness(get LeaseGetter) *Freshness {
	return &Freshness{get: get, leases: map[string]*leaseHistory{ManagerLease: {}}, answered: time.Now()}
}

// Track adds the clusters' Leases, and refreshes if any of them is new.
func (f *Freshness) Track(ctx context.Context, clusters []*snapshot.Objects) {
	before := len(f.leases)
	for _, o := range clusters {
		if name := v1alpha1.ReporterLeaseName(o.Name); f.leases[name] == nil {
			f.leases[name] = &leaseHistory{}
		}
	}
	if len(f.leases) > before {
		f.refresh(ctx)
	}
}

// refresh reads the Leases. While a renewal is overdue, it waits until the renewal arrives or times out.
func (f *Freshness) refresh(ctx context.Context) {
	// Each Lease has to be clear only once, so that holders that are late by turns cannot prolong the wait.
	decided := map[string]bool{}
	for !f.Poll(ctx, decided) {
		if tick.Sleep(ctx, leasePoll) != nil {
			return
		}
	}
}

// Poll reads every Lease once, and reports whether there is a verdict.
func (f *Freshness) Poll(ctx context.Context, decided map[string]bool) bool {
	for name, h := range f.leases {
		request, cancel := context.WithTimeout(ctx, max(Renewal, SilenceTimeout-time.Since(f.answered)))
		r, err := f.get(request, name)
		cancel()
		if err != nil {
			f.failures++
			f.unreachable = time.Since(f.answered) >= SilenceTimeout
			return f.unreachable
		}
		if time.Since(f.answered) >= SilenceTimeout {
			// After a gap, a renewal that is new to this process may be old.
			for _, other := range f.leases {
				other.watchedSince = time.Time{}
			}
		}
		f.answered, f.unreachable = time.Now(), false
		if h.observe(r, f.answered) {
			decided[name] = true
		}
	}
	return len(decided) == len(f.leases)
}

// silentSources returns when each Lease that has timed out was last renewed, by name. The API server has the empty name.
func (f *Freshness) silentSources() map[string]time.Time {
	if f.unreachable {
		return map[string]time.Time{"": f.answered}
	}
	silent := map[string]time.Time{}
	mayExist := func(h *leaseHistory) bool { return !h.Renewal.IsZero() || h.forbidden }
	if !slices.ContainsFunc(slices.Collect(maps.Values(f.leases)), mayExist) {
		// Nobody maintains the statuses, for example after the deletion of the system namespace.
		silent[ManagerLease] = f.leases[ManagerLease].watchedSince
	}
	for name, h := range f.leases {
		switch manager := f.leases[ManagerLease]; {
		case h.silent:
			silent[name] = h.renewed
		case h.absent && manager.silent:
			// The reporter failed before it created its Lease. A live manager would write that into the Cluster's status.
			silent[name] = manager.renewed
		}
	}
	return silent
}

// Silence returns the result of the last refresh for one of the tracked clusters.
func (f *Freshness) Silence(cluster string) overview.Silence {
	if f == nil {
		return overview.Silence{}
	}
	if f.ofHost != nil {
		return *f.ofHost
	}
	silent, name := f.silentSources(), v1alpha1.ReporterLeaseName(cluster)
	reporter := f.leases[name]
	return overview.Silence{
		API: silent[""], Manager: silent[ManagerLease], Reporter: silent[name],
		ReporterAlive: reporter != nil && !f.unreachable && !reporter.silent && !reporter.Renewal.IsZero(),
		Forbidden:     f.leases[ManagerLease].forbidden,
		EtcdFull:      f.leases[ManagerLease].etcdFull,
	}
}

// Overviews evaluates the clusters. others holds the groups that Lister omitted, by cluster.
func Overviews(clusters []*snapshot.Objects, fresh *Freshness, others map[string]*overview.Others, now time.Time) []*overview.Overview {
	looks := make([]*overview.Overview, 0, len(clusters))
	for _, objects := range clusters {
		looks = append(looks, overview.Of(objects, overview.Options{Now: now, Silence: fresh.Silence(objects.Name), Others: others[objects.Name]}))
	}
	return looks
}
