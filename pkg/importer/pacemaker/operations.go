package pacemaker

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/manual"
)

const (
	actionMonitor = "monitor"
	// pacemakerTimeout applies to an operation for which the CIB sets none.
	pacemakerTimeout = 20 * time.Second
	// deadlockTimeout is Quorate's default limit for one call.
	deadlockTimeout  = 5 * time.Minute
	shortestInterval = 10 * time.Millisecond
)

// operation is an op with its effective settings.
type operation struct {
	at   *element // nil for an operation that the CIB does not list
	name string
	// settings are the op's meta-attributes, followed by op_defaults. The op's own attributes override them.
	settings nvs
}

func (o *operation) get(name string) string {
	if o.at != nil && o.at.get(name) != "" {
		return o.at.get(name)
	}
	return o.settings.value(name)
}

// take marks a setting as carried over.
func (o *operation) take(name string) {
	if o.at != nil && o.at.get(name) != "" {
		o.at.take(name)
	} else if pair := o.settings.find(name); pair != nil {
		pair.consume()
	}
}

// operations carries over the intervals, timeouts and failure policies of a primitive's operations. The sweep reports the others.
func (im *importer) operations(p *primitive) {
	r := p.made
	timed := []v1alpha1.ResourceType{
		v1alpha1.TypeOCF, v1alpha1.TypeGenericService, v1alpha1.TypeGenericApplication, v1alpha1.TypeVirtualMachine,
	}
	if r == nil || !slices.Contains(timed, r.Spec.Type) {
		im.builtInOperations(p)
		return
	}
	var timeouts []string
	var longest, shortest time.Duration
	explicit := false
	for _, o := range im.actions(p) {
		im.onFail(p, &o)
		im.interval(&o, r)
		timeout, ok := parseDuration(o.get("timeout"))
		if ok = ok && timeout > 0; ok {
			o.take("timeout")
		} else {
			timeout = pacemakerTimeout
		}
		explicit, longest, shortest = explicit || ok, max(longest, timeout), min(cmp.Or(shortest, timeout), timeout)
		timeouts = append(timeouts, o.name+" "+timeout.String())
	}
	if !explicit {
		return
	}
	if r.Spec.PendingTimeout = seconds(longest); longest >= deadlockTimeout {
		r.Spec.DeadlockTimeout = seconds(longest + time.Minute)
	}
	if shortest != longest {
		im.report.add(Changed, p.at, "", "the timeouts of %s (%s) became one pendingTimeout of %s", p.id, strings.Join(timeouts, ", "), longest)
	}
}

// builtInOperations reports the operations of a primitive that Quorate implements without its agent.
func (im *importer) builtInOperations(p *primitive) {
	var quoted []string
	for _, op := range p.operations {
		quoted = append(quoted, quote(op))
	}
	for _, name := range []string{"timeout", "on-fail"} {
		if pair := im.c.opDefaults.find(name); pair != nil {
			pair.consume()
			im.report.add(Changed, pair.at, "", "%s does not apply to addresses, disks, shares, fencing devices and remote nodes", pair)
		}
	}
	if len(quoted) > 0 {
		im.report.add(Changed, p.at, "", "Quorate uses its own checks, timeouts and failure handling for %s, in place of %s", p.id, strings.Join(quoted, " "))
	}
}

// actions returns the enabled operations that Quorate runs. Start and stop are always among them.
func (im *importer) actions(p *primitive) []operation {
	names := []string{actionStart, actionStop, actionMonitor}
	if p.parent.shape == promotable {
		names = append(names, actionPromote, actionDemote, "notify")
	}
	var all []operation
	for _, op := range p.operations {
		if !slices.Contains(names, op.get("name")) {
			continue
		}
		o := operation{at: op, name: op.get("name"), settings: im.c.pairs(op, "meta_attributes").under(im.c.opDefaults)}
		if truth(o.get("enabled"), true) {
			if op.known = true; isBool(o.get("enabled")) {
				o.take("enabled")
			}
			op.take("name")
			all = append(all, o)
		}
	}
	for _, name := range names[:2] {
		if !slices.ContainsFunc(all, func(o operation) bool { return o.name == name }) {
			all = append(all, operation{name: name, settings: im.c.opDefaults})
		}
	}
	return all
}

// interval sets the check intervals from the first recurring monitor.
func (im *importer) interval(o *operation, r *v1alpha1.Resource) {
	interval, ok := parseDuration(o.get("interval"))
	switch {
	case !ok:
	case interval == 0:
		o.take("interval")
	case o.name == actionMonitor && interval >= shortestInterval && r.Spec.LooksAliveInterval == nil:
		o.take("interval")
		if r.Spec.LooksAliveInterval = seconds(interval); r.Spec.OCF != nil { // an agent's monitor action is the thorough check
			r.Spec.IsAliveInterval = seconds(interval)
		}
	}
}

// onFail carries over what is to happen when an operation fails.
func (im *importer) onFail(p *primitive, o *operation) {
	at := cmp.Or(o.at, p.at)
	switch policy := strings.ToLower(o.get("on-fail")); {
	case policy == "" || policy == "restart" && o.name != actionStop || policy == "fence" && o.name == actionStop:
	case o.name == actionStop:
		im.report.add(Changed, at, "", "on-fail=%s for the stop of %s: a host that cannot stop a resource fences itself", plain(policy), p.id)
	case o.name == actionMonitor && (policy == "block" || policy == "stop"):
		p.made.Spec.Restart.Policy = v1alpha1.RestartNever
		im.report.add(Changed, at, manual.Commands("after a failure, repair the resource and run kubectl quorate online ")+p.made.Spec.GroupName,
			"on-fail=%s for the monitor of %s became restart.policy: Never: after a failure it stays Failed until you bring its group online", policy, p.id)
	default:
		im.report.add(NotImported, at, "", "on-fail=%s for %s of %s: Quorate handles a failure by restart and failover", plain(policy), o.name, p.id)
	}
	o.take("on-fail")
}

// restart carries over how often a resource is tried again on its node.
func (im *importer) restart(p *primitive) {
	spec := &p.made.Spec
	period, _ := parseDuration(p.meta.value("failure-timeout"))
	if period > 0 {
		p.meta.take("failure-timeout")
		if spec.Restart.Period = seconds(period); period > time.Hour {
			spec.RetryPeriodOnFailure = seconds(period) // at least restart.period
		}
	}
	const do = "set restart.policy to RestartNoFailover, or a higher restart.threshold, to keep restarting a resource on its node"
	limit := p.meta.find("migration-threshold")
	threshold, ok := parseScore(p.meta.value("migration-threshold"))
	switch {
	case limit == nil:
		im.report.add(Note, nil, do,
			"Pacemaker restarts resources without migration-threshold indefinitely: Quorate restarts them three times in 15 minutes, then fails the group over")
	case !ok:
	case threshold <= 0 || threshold > 1001:
		im.tell(Changed, limit, do, "Quorate restarts a resource three times, then fails the group over")
	default:
		limit.used, spec.Restart.Threshold = true, new(int32(threshold-1))
		if period == 0 {
			im.tell(Changed, limit, "set restart.period to the time after which failures expire",
				"failures never expire without failure-timeout; restart.period stays at its default")
		}
	}
}
