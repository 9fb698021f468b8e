package keepalived

import (
	"net/netip"
	"slices"
	"strconv"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/importer/naming"
	"github.com/quorate/quorate/internal/importer/report"
	"github.com/quorate/quorate/internal/manual"
)

const maxDependencies = 16

// draft is a resource that has no name and no group yet.
type draft struct {
	id   string
	spec v1alpha1.ResourceSpec
}

func application(id string, app *v1alpha1.GenericApplication) draft {
	return draft{id, v1alpha1.ResourceSpec{Type: v1alpha1.TypeGenericApplication, ResourceParameters: v1alpha1.ResourceParameters{GenericApplication: app}}}
}

// idle is the command of a resource that exists for its probe or hook.
func idle() []string { return []string{"/bin/sleep", "infinity"} }

func typeMeta(kind string) metav1.TypeMeta {
	return metav1.TypeMeta{APIVersion: v1alpha1.SchemeGroupVersion.String(), Kind: kind}
}

func duration(d time.Duration) *metav1.Duration { return &metav1.Duration{Duration: d} }

func nodeNames(hosts []*host) []string {
	var names []string
	for _, h := range hosts {
		names = append(names, h.node)
	}
	return names
}

// groupBuilder adds resources to one group of the result.
type groupBuilder struct {
	im     *importer
	group  *v1alpha1.ResourceGroup
	owners []string
}

func (im *importer) newGroup(id string, in *scope, owners []*host) groupBuilder {
	g := &v1alpha1.ResourceGroup{
		TypeMeta: typeMeta("ResourceGroup"), ObjectMeta: metav1.ObjectMeta{Name: im.groupNames.Take(id), Namespace: im.opts.Namespace},
		Spec: v1alpha1.ResourceGroupSpec{ClusterName: im.opts.ClusterName, Description: "Imported from keepalived"},
	}
	im.result.Groups, im.groupScopes = append(im.result.Groups, g), append(im.groupScopes, in)
	return groupBuilder{im, g, nodeNames(owners)}
}

// parallel adds resources that each depend on the named ones, and returns their names.
func (b groupBuilder) parallel(after []string, drafts ...draft) []string {
	if len(drafts) > 0 {
		after = b.narrow(after)
	}
	var names []string
	for _, d := range drafts {
		r := &v1alpha1.Resource{
			TypeMeta: typeMeta("Resource"), ObjectMeta: metav1.ObjectMeta{Name: b.im.resourceNames.Take(d.id), Namespace: b.group.Namespace}, Spec: d.spec,
		}
		r.Spec.GroupName, r.Spec.PossibleOwners = b.group.Name, b.owners
		for _, name := range after {
			r.Spec.DependsOn = append(r.Spec.DependsOn, v1alpha1.Dependency{Name: name})
		}
		b.im.result.Resources, names = append(b.im.result.Resources, r), append(names, r.Name)
	}
	return names
}

// narrow returns at most maxDependencies names that stand for all. It chains the resources, which must be the last ones added.
func (b groupBuilder) narrow(names []string) []string {
	if len(names) <= maxDependencies {
		return names
	}
	all := b.im.result.Resources
	for i, r := range all[len(all)-len(names)+maxDependencies:] {
		r.Spec.DependsOn = append(r.Spec.DependsOn, v1alpha1.Dependency{Name: names[i]})
	}
	b.im.add(report.Changed, nil, "", "a resource has at most %d dependencies, so some addresses of group %s depend on others, and restart with them",
		maxDependencies, b.group.Name)
	return names[len(names)-maxDependencies:]
}

// serial adds resources that start one after the other, and returns what the next resource must depend on.
func (b groupBuilder) serial(after []string, drafts ...draft) []string {
	for _, d := range drafts {
		after = b.parallel(after, d)
	}
	return after
}

// makeGroup converts a group. Its resources start in this order, and stop in reverse: the checks that the addresses need,
// the scripts for stopping, the addresses, the scripts for starting, and the weighted checks.
func (im *importer) makeGroup(g *group, balancers map[netip.Addr]*balancer) {
	if len(g.owners) == 0 {
		im.add(report.NotImported, g.routers[0].instances[0].at, "", "no host has all instances of this sync group")
		return
	}
	im.rank(g)
	im.compareHosts(g)
	im.reportMissingPeers(g)
	blocks := g.blocks(g.owners[0])
	name := naming.Label(blocks[0].name)
	required, weighted := im.trackerResources(g, name)
	var onStart, onStop []draft
	for _, b := range blocks {
		start, stop := im.hookResources(b, g.routers[0].on(g.owners[0]).priority)
		onStart, onStop = append(onStart, start...), append(onStop, stop...)
	}
	helpers := len(required) + len(weighted) + len(onStart) + len(onStop)
	addresses := im.addressResources(g, name, balancers, helpers > 0)
	if len(addresses)+helpers == 0 {
		im.add(report.Note, blocks[0].at, "", "no failover group was made, because it would have no resources")
		return
	}
	b := im.newGroup(blocks[0].name, &g.scope, g.owners)
	b.group.Spec.PreferredOwners, b.group.Spec.Failback = b.owners, im.failback(g)
	slices.Reverse(onStop)
	before := b.serial(nil, slices.Concat(required, onStop)...)
	if len(addresses) > 0 {
		before = b.parallel(before, addresses...)
	}
	b.parallel(b.serial(before, onStart...), weighted...)
}

func (im *importer) addressResources(g *group, name string, balancers map[netip.Addr]*balancer, hasScripts bool) []draft {
	var drafts []draft
	for _, r := range g.routers {
		for _, a := range r.on(g.owners[0]).addresses {
			network, ok := im.claim(g, a)
			if !ok {
				continue
			}
			if b := balancers[a.prefix.Addr()]; b != nil && im.makeBalancer(b, g, a, network, hasScripts) {
				im.reportLostInterface(r, a, "a NetworkLoadBalancer has no such setting")
				continue
			}
			ip := &v1alpha1.IPAddress{Network: network, Address: a.prefix.String(), Interface: im.interfaceOf(r, a)}
			drafts = append(drafts, draft{name[:min(len(name), 20)] + "-" + a.prefix.Addr().String(), v1alpha1.ResourceSpec{
				Type: v1alpha1.TypeIPAddress, ResourceParameters: v1alpha1.ResourceParameters{IPAddress: ip},
			}})
		}
	}
	return drafts
}

// claim gives a virtual IP to a group, and returns the name of its network.
func (im *importer) claim(g *group, a address) (network string, ok bool) {
	ip := a.prefix.Addr()
	if first := im.served[ip]; first != nil {
		for _, in := range []*scope{first, &g.scope} {
			im.drop(in, report.Todo, a.at, "give it to one virtual_router_id on all hosts, and import again", "the address is listed more than once, and was imported once")
		}
		return "", false
	}
	if i := slices.IndexFunc(im.hosts, func(h *host) bool { return slices.Contains(h.own, ip) }); i >= 0 {
		im.drop(&g.scope, report.NotImported, a.at, "give the host another address", "this is an address of host %s, so it cannot move", im.hosts[i].Name)
		return "", false
	}
	n := im.networkOf(ip)
	if n == nil {
		im.drop(&g.scope, report.NotImported, a.at, "merge some of the Cluster's networks, and add the address by hand",
			"a Cluster has at most %d networks of %d ranges, and the address fits none", maxNetworks, maxRanges)
		return "", false
	}
	im.served[ip], n.clients = &g.scope, true
	return n.name, true
}

// How long a group stays Failed when a check fails on every owner. A weighted check leaves the addresses online, and each
// retry may move them, so it is retried less often.
const (
	requiredRetry = 15 * time.Second
	weightedRetry = 5 * time.Minute
)

// trackerResources converts the best host's trackers. The addresses depend on the required ones.
func (im *importer) trackerResources(g *group, name string) (required, weighted []draft) {
	made := map[string]bool{}
	for _, r := range g.routers {
		trackers, minor := r.on(g.owners[0]).allTrackers(), 0
		for i := range trackers {
			t := &trackers[i]
			if t.kind == trackFile && t.weight != 0 {
				im.drop(&g.scope, report.NotImported, t.at, manual.Commands("use weight 0 if any value but 0 means a failure; else use kubectl quorate move"),
					"the content of a file cannot change the order of preferredOwners")
				continue
			}
			moves := t.weight == 0 || t.usesKeepalived || g.losesElection(r, t.penalty())
			if !moves {
				if minor += t.penalty(); g.losesElection(r, minor) {
					im.drop(&g.scope, report.NotImported, t.at, "combine the checks in one script",
						"this weight causes a failover only together with others, and Quorate does not add weights")
				}
			}
			im.reportTracker(t, moves)
			key := t.identity() + strconv.FormatBool(moves)
			switch id := name + "-" + t.name; {
			case made[key]:
			case t.weight == 0:
				required = append(required, t.resource(id, max(requiredRetry, time.Duration(t.rise)*t.interval), v1alpha1.RestartThenFailover))
			case moves:
				weighted = append(weighted, t.resource(id, weightedRetry, v1alpha1.RestartThenFailover))
			default:
				weighted = append(weighted, t.resource(id, requiredRetry, v1alpha1.RestartNoFailover))
			}
			made[key] = true
		}
	}
	return required, weighted
}

func (im *importer) reportTracker(t *tracker, moves bool) {
	if !moves {
		im.add(report.Changed, t.at, "set restart.policy to Restart if a failure should move the group",
			"the weight %d alone does not make another host take over, so a failure is only reported", t.weight)
		return
	}
	im.add(report.Changed, nil, manual.Commands("move the group back with kubectl quorate move, or shorten failover.period"),
		"checks run only on a group's owner: the group may try a host whose check fails, and does not fail back to it for 10 h")
	if t.weight != 0 {
		im.add(report.Changed, t.at, "", "the weight %d became a failover on any host; if the check fails on all hosts, the addresses stay online on one", t.weight)
	}
}

// maxFall is the highest failureThreshold.
const maxFall = 1000

func (c *check) probe() *v1alpha1.Probe {
	probe, invert := &v1alpha1.Probe{Timeout: duration(c.timeout)}, c.reverse != c.findsFault
	if c.argv != nil {
		probe.Exec = &v1alpha1.ExecProbe{Command: c.argv, Invert: invert}
	} else {
		probe.Process = new(c.process)
		probe.Process.Invert = invert
	}
	return probe
}

// resource returns an idle process whose health check is the tracker's command.
func (c *check) resource(id string, retry time.Duration, policy v1alpha1.RestartPolicy) draft {
	health := &v1alpha1.Health{IsAlive: c.probe()}
	limit := c.timeout
	if c.fall > 1 {
		health.FailureThreshold = int32(min(c.fall, maxFall))
		limit = time.Duration(c.fall) * (limit + time.Second + c.interval)
	}
	d := application(id, &v1alpha1.GenericApplication{
		Command: idle(), User: c.user, Health: health,
	})
	// A start waits for the first success, so pendingTimeout is how long an unhealthy host keeps the group.
	d.spec.IsAliveInterval, d.spec.PendingTimeout = duration(c.interval), duration(limit+2*time.Second)
	if limit > 4*time.Minute {
		d.spec.DeadlockTimeout = duration(limit + time.Minute)
	}
	d.spec.Restart = v1alpha1.Restart{Policy: policy, Threshold: new(int32(0)), Period: duration(retry)}
	d.spec.RetryPeriodOnFailure = duration(retry)
	return d
}
