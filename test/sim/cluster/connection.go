package cluster

import (
	"context"
	"reflect"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/nodeagent/agentsim"
)

// errUnreachable is the error of every request that does not reach the API server.
var errUnreachable = apierrors.NewServiceUnavailable("the API server is out of reach")

// connection stands for an agent's apicache.Connection and its client.
type connection struct {
	agent *agent
	// reader is nil until the cache was first filled.
	reader   *agentsim.Reader
	reached  bool
	failures int
}

func (c *connection) Reader() *agentsim.Reader { return c.reader }
func (c *connection) Reachable() bool          { return c.reached }

// probe checks the server every second, or twice a second with autonomy. Two failures make it unreachable.
func (c *connection) probe() {
	a, n := c.agent, c.agent.node
	if n.c.api.reachable(n) && !n.c.api.timesOut() {
		c.connect()
	} else if c.failures++; c.failures == 2 {
		c.reached = false
		a.ReachabilityChanged(context.Background(), false)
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
		c.reader = &agentsim.Reader{Cache: agentCache{n.cache}, Server: directReads{n}}
		a.ObjectChanged(nil)
	}
	if !c.reached {
		c.reached = true
		a.ReachabilityChanged(context.Background(), true)
	}
}

// seen is the handler of the agent's informers.
func (n *node) seen(o client.Object) {
	a := n.agent
	if a == nil || a.api.reader == nil {
		return
	}
	if kindOf(o) != "Lease" {
		a.ObjectChanged(agentsim.AsCached(o))
	}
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
	if !d.n.c.api.reachable(d.n) {
		return errUnreachable
	}
	found := d.n.c.api.objects[ref{kindOf(into), key.Name}]
	if secret, ok := into.(*kube.Secret); ok {
		secret.Data = map[string][]byte{"key": heartbeatKey}
		return nil
	}
	if found == nil {
		return apierrors.NewNotFound(schema.GroupResource{Resource: kindOf(into)}, key.Name)
	}
	reflect.ValueOf(into).Elem().Set(reflect.ValueOf(found).Elem())
	return nil
}
