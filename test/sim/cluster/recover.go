package cluster

import (
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/backup"
)

// loseEtcd empties the API server. After the outage, an operator rebuilds the objects as kubectl quorate recover does. That happens
// once in a run, because the hosts take up to ten seconds to store a copy of the rebuilt objects.
func loseEtcd(c *Cluster, f Fault) {
	if c.api.recovering || c.counts["recovered"] > 0 || c.copyOfHost(f) == nil {
		return
	}
	c.api.setDown(true)
	managersDie(c, f)
	c.api.recovering = true
	c.api.objects = map[ref]client.Object{}
	c.api.backup = nil
	c.api.version = 0
	c.After(f.For, func() {
		c.api.setDown(false)
		r := recovery{c}
		r.when(func() bool { return c.copyOfHost(f) != nil }, func() { r.begin(c.copyOfHost(f)) })
	})
}

// copyOfHost returns the backup of a host that has quorum and a copy of the formed cluster, or nil.
func (c *Cluster) copyOfHost(f Fault) *backup.File {
	for i := range c.nodes {
		n := c.nodes[(f.Node+i)%len(c.nodes)]
		if kept := n.kept(); n.host.Status().Acting && kept != nil && kept.Copy != nil && kept.Copy.Cluster != nil {
			return backup.New(kept.Copy.Objects(clusterName), n.name, c.wall())
		}
	}
	return nil
}

// recovery follows the steps of the command, with --force for hosts that are down.
type recovery struct{ *Cluster }

// when runs the next step once the API server accepts writes and the condition holds.
func (r recovery) when(ready func() bool, step func()) {
	r.After(100*time.Millisecond, func() {
		if r.api.down || r.api.readOnly || !ready() {
			r.when(ready, step)
			return
		}
		step()
	})
}

func (r recovery) begin(file *backup.File) {
	r.Trace("recover from %s", file.Source)
	for _, n := range file.Nodes {
		r.create(&v1alpha1.Node{ObjectMeta: backup.Metadata(n), Spec: n.Spec})
	}
	silent := func(n *node) bool {
		o, _ := r.api.objects[ref{"Node", n.name}].(*v1alpha1.Node)
		return n.up && o != nil && o.Status.Agent == nil
	}
	r.when(func() bool { return !slices.ContainsFunc(r.nodes, silent) }, func() { r.createObjects(file) })
}

func (r recovery) createObjects(file *backup.File) {
	for _, saved := range file.Nodes {
		change(r.api, refOf(saved), func(n *v1alpha1.Node) { file.IdentifyNode(n, saved.Status.ID) })
	}
	cluster := &v1alpha1.Cluster{ObjectMeta: backup.Metadata(file.Cluster), Spec: file.Cluster.Spec}
	metav1.SetMetaDataAnnotation(&cluster.ObjectMeta, v1alpha1.RecoveringAnnotation, "true")
	r.create(cluster)
	r.create(&v1alpha1.QuorumConfig{ObjectMeta: backup.Metadata(file.Quorum), Spec: file.Quorum.Spec})
	for _, g := range file.Groups {
		r.create(&v1alpha1.ResourceGroup{ObjectMeta: backup.Metadata(g), Spec: g.Spec})
	}
	for _, resource := range file.Resources {
		r.create(&v1alpha1.Resource{ObjectMeta: backup.Metadata(resource), Spec: resource.Spec})
	}
	r.when(r.validated, func() { r.identify(file) })
}

func (r recovery) validated() bool {
	for _, o := range r.api.objects {
		g, isGroup := o.(*v1alpha1.ResourceGroup)
		resource, isResource := o.(*v1alpha1.Resource)
		if isGroup && len(g.Status.Conditions) == 0 || isResource && r.api.group(resource.Spec.GroupName) != nil && len(resource.Status.Conditions) == 0 {
			return false
		}
	}
	return true
}

func (r recovery) identify(file *backup.File) {
	for _, saved := range file.Resources {
		change(r.api, refOf(saved), func(o *v1alpha1.Resource) { backup.IdentifyResource(o, saved) })
	}
	for _, saved := range file.Groups {
		change(r.api, refOf(saved), func(o *v1alpha1.ResourceGroup) { backup.IdentifyGroup(o, saved) })
	}
	r.api.restores++ // the copy may lack the newest epochs, like a snapshot of etcd
	r.check.restored()
	change(r.api, clusterRef, func(o *v1alpha1.Cluster) { file.IdentifyCluster(o, 0) })
	change(r.api, clusterRef, func(o *v1alpha1.Cluster) { delete(o.Annotations, v1alpha1.RecoveringAnnotation) })
	r.api.recovering = false
	r.count("recovered", 1)
	r.Trace("recover ends")
}
