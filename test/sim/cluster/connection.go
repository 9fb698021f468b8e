package cluster

import (
	"context"
	"fmt"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/nodeagent/agentsim"
)

// errUnreachable is the error of every request that does not reach the API server.
var errUnreachable = apierrors.NewServiceUnavailable("the API server is out of reach")

// connection stands for an agent's apicache.Connection, its client and its enroller.
type connection struct {
	agent *agent
	// reader is nil until the cache was first filled.
	reader   *agentsim.Reader
	reached  bool
	failures int
	// synced is false when an object that the settings depend on has changed.
	synced bool
}

func (c *connection) Reader() *agentsim.Reader { return c.reader }
func (c *connection) Reachable() bool          { return c.reached }

// probe checks the server every second, or twice a second with autonomy. Two failures make it unreachable.
func (c *connection) probe() {
	a, n := c.agent, c.agent.node
	if n.c.api.reachable(n) {
		c.connect()
	} else if c.failures++; c.failures == 2 {
		c.reached = false
		a.reachabilityChanged(false)
	}
	interval := time.Second
	if n.settings.Autonomy {
		interval /= 2
	}
	a.after(interval, c.probe)
}

func (c *connection) connect() {
	a, n := c.agent, c.agent.node
	c.failures = 0
	if !n.cache.connected {
		n.cache.relist()
		c.reader, c.synced = &agentsim.Reader{Cache: agentCache{n.cache}, Server: directReads{n}}, false
		a.objectChanged(nil)
	}
	if !c.reached {
		c.reached = true
		a.reachabilityChanged(true)
	}
}

// seen is the handler of the agent's informers.
func (n *node) seen(o client.Object) {
	a := n.agent
	if a == nil || a.api.reader == nil {
		return
	}
	switch o.(type) {
	case *v1alpha1.Cluster, *v1alpha1.Node, *v1alpha1.QuorumConfig:
		a.api.synced = false
	case *v1alpha1.ResourceGroup, *v1alpha1.Resource:
	default:
		return
	}
	a.objectChanged(agentsim.AsCached(o))
}

// Sync implements groups.Enroller for a node that has joined: it keeps the settings up to date.
func (c *connection) Sync(context.Context, *agentsim.Reader) (usable bool, again time.Duration) {
	a, n := c.agent, c.agent.node
	if c.synced {
		return true, 0
	}
	c.synced = true
	if s := n.settingsFrom(n.cache); !agentsim.SettingsEqual(s, n.settings) {
		n.settings = s
		a.step(a.snapshot.Status)
	}
	return true, 0
}

func (n *node) settingsFrom(objects *cache) *agentsim.Settings {
	cluster, _ := objects.objects[ref{"Cluster", clusterName}].(*v1alpha1.Cluster)
	quorum, _ := objects.objects[ref{"QuorumConfig", clusterName}].(*v1alpha1.QuorumConfig)
	s := agentsim.SettingsFrom(objects.node(n.name), cluster, quorum, listOf[*v1alpha1.Node](objects, "Node"), agentsim.Credentials{})
	if n.settings != nil {
		s.FunctionalLevel = max(s.FunctionalLevel, n.settings.FunctionalLevel)
	}
	if n.c.WitnessWait() > 0 {
		s.Witness = &agentsim.WitnessSettings{Device: "/array/witness"}
	}
	return s
}

// agentCache implements apicache.Cache.
type agentCache struct{ *cache }

func (c agentCache) Get(of kube.Object, key kube.Key) (kube.Object, error) {
	if o := c.objects[ref{kindOf(of), key.Name}]; o != nil {
		return agentsim.AsCached(o), nil
	}
	return nil, nil
}

func (c agentCache) List(of kube.Object) ([]kube.Object, error) {
	list := c.list(kindOf(of))
	out := make([]kube.Object, len(list))
	for i, o := range list {
		out[i] = agentsim.AsCached(o)
	}
	return out, nil
}

func (c agentCache) By(_ kube.Object, index, _, value string) ([]kube.Object, error) {
	var out []kube.Object
	valueOf := agentsim.ResourceIndexes[index]
	for _, o := range c.list("Resource") {
		if r := agentsim.AsCached(o).(*v1alpha1.Resource); valueOf(r) == value {
			out = append(out, r)
		}
	}
	return out, nil
}

// directReads implements apicache.Server. It answers at once, because its caller holds a real lock.
type directReads struct{ n *node }

func (d directReads) Get(_ context.Context, key kube.Key, into kube.Object) error {
	group, ok := into.(*v1alpha1.ResourceGroup)
	if !ok {
		return fmt.Errorf("the simulation has no direct read of %T", into)
	}
	if !d.n.c.api.reachable(d.n) {
		return errUnreachable
	}
	found := d.n.c.api.group(key.Name)
	if found == nil {
		return notFound(group)
	}
	*group = *found
	return nil
}
