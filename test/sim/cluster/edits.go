package cluster

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
)

// nomad is a process without dependencies that regroup moves between groups.
const nomad = "g0-nomad"

func hasKind(faults []Fault, names ...string) bool {
	return slices.ContainsFunc(faults, func(f Fault) bool { return slices.Contains(names, f.Kind) })
}

func (c *Cluster) makeNomad() {
	c.makeResource("g0", "nomad", v1alpha1.TypeGenericApplication, v1alpha1.ResourceParameters{
		GenericApplication: &v1alpha1.GenericApplication{Command: []string{"/bin/nomad"}},
	})
}

// undoEdits ends all maintenance and invalid edits. A restore may have brought one back after its own end.
func (c *Cluster) undoEdits() {
	for i := range max(len(c.nodes), len(c.groups)) {
		for scope := range maintenanceScopes {
			setMaintenance(c, Fault{Node: 1 + i%len(c.nodes), Other: i, Amount: scope}, false)
		}
		setBadEdit(c, Fault{Other: i}, false)
	}
}

// maintenanceScopes are a group, a node and the cluster. Fault.Amount selects one.
const maintenanceScopes = 3

func maintenance(c *Cluster, f Fault) {
	setMaintenance(c, f, true)
	c.After(f.For, func() { setMaintenance(c, f, false) })
}

func setMaintenance(c *Cluster, f Fault, on bool) {
	switch f.Amount {
	case 0:
		change(c.api, c.group(f), func(g *v1alpha1.ResourceGroup) { g.Spec.Maintenance = on; g.Generation++ })
	case 1:
		change(c.api, ref{"Node", c.host(f).name}, func(n *v1alpha1.Node) { n.Spec.Maintenance = on; n.Generation++ })
	default:
		change(c.api, clusterRef, func(o *v1alpha1.Cluster) { o.Spec.Maintenance = on; o.Generation++ })
	}
}

func switchAutonomy(c *Cluster, _ Fault) {
	if c.api.down {
		return
	}
	change(c.api, clusterRef, func(o *v1alpha1.Cluster) {
		if o.Generation++; o.Spec.Autonomy == v1alpha1.AutonomyEnabled {
			o.Spec.Autonomy = v1alpha1.AutonomyDisabled
		} else {
			o.Spec.Autonomy = v1alpha1.AutonomyEnabled
		}
	})
}

// badEdit adds a dependency that does not exist, so that the resource runs on its last accepted spec.
func badEdit(c *Cluster, f Fault) {
	setBadEdit(c, f, true)
	c.After(f.For, func() { setBadEdit(c, f, false) })
}

func setBadEdit(c *Cluster, f Fault, on bool) {
	change(c.api, ref{"Resource", c.group(f).name + "-app"}, func(r *v1alpha1.Resource) {
		r.Spec.DependsOn = slices.DeleteFunc(r.Spec.DependsOn, func(d v1alpha1.Dependency) bool { return d.Name == "typo" })
		if r.Generation++; on {
			r.Spec.DependsOn = append(r.Spec.DependsOn, v1alpha1.Dependency{Name: "typo"})
		}
	})
}

func regroup(c *Cluster, f Fault) {
	if g := c.api.group(c.group(f).name); g != nil && !snapshot.Balanced(g) && !c.api.down {
		change(c.api, ref{"Resource", nomad}, func(r *v1alpha1.Resource) {
			if r.Spec.GroupName != g.Name {
				r.Spec.GroupName = g.Name
				r.Generation++
			}
		})
	}
}

func readOnlyAPI(c *Cluster, f Fault) {
	c.api.readOnly = true
	c.After(f.For, func() { c.api.readOnly = false })
}

// addResource adds a process to a group.
func addResource(c *Cluster, f Fault) {
	if !c.api.down && !c.api.recovering {
		process := v1alpha1.ResourceParameters{GenericApplication: &v1alpha1.GenericApplication{Command: []string{"/bin/extra"}}}
		c.makeResource(c.group(f).name, fmt.Sprint("extra", c.uids), v1alpha1.TypeGenericApplication, process)
	}
}

// restartAgent replaces an agent as an upgrade does: one at a time, and well within its lease.
func restartAgent(c *Cluster, f Fault) {
	if c.Now()-c.lastRestart > time.Second {
		c.lastRestart = c.Now()
		crash(c, Fault{Node: f.Node, For: c.Between(20*time.Millisecond, 150*time.Millisecond)}, false)
	}
}

// slowAPI delays requests and events by up to amount milliseconds, and lets many requests time out.
func slowAPI(c *Cluster, f Fault) {
	c.api.latency = time.Duration(f.Amount) * time.Millisecond
	c.After(f.For, func() { c.api.latency = 0 })
}
