package apicache

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/client-go/rest"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/logging"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/apiservers"
	"github.com/quorate/quorate/pkg/kube"
)

const (
	// probeInterval is how often the server is asked for a sign of life, and how long an answer may take.
	probeInterval = time.Second
	// fastProbeInterval is both where the nodes decide themselves when it is gone: then it is found out within 1.5 s (J1).
	fastProbeInterval = 500 * time.Millisecond
	// probeFailures in a row make the API server unreachable.
	probeFailures = 2
)

// Observer receives a Connection's notifications.
type Observer interface {
	// ObjectChanged is called for each changed object, and with nil when the whole cache has been replaced.
	ObjectChanged(obj kube.Object)
	// ReachabilityChanged is called when the API server becomes reachable or unreachable.
	ReachabilityChanged(ctx context.Context, reachable bool)
	// ClockOffsetChanged is called when HostFacts has a new clock offset.
	ClockOffsetChanged()
}

// Config configures a Connection. Observer and FastProbes may be nil if Run is never called.
type Config struct {
	Log logr.Logger
	// NodeName and Cluster are the agent's. Identity is optional.
	NodeName, Cluster string
	Identity          Identity
	// Kubeconfig is a file. If it is empty, the pod's service account is used, from the directory ServiceAccount or its usual place.
	Kubeconfig, ServiceAccount string
	// Servers are the URLs of additional API servers.
	Servers  []string
	Observer Observer
	// FastProbes reports whether the cluster has autonomy, which must detect an outage sooner.
	FastProbes func() bool
}

// Connection tracks whether the API server is reachable and caches all objects while it is. It rebuilds the cache after an outage.
type Connection struct {
	cfg     Config
	config  *rest.Config
	client  *kube.Client
	servers *apiservers.Servers
	reached atomic.Bool
	// fault is nil while the server is reachable. etcdFull is set by a write that etcd refused, and cleared by a probe.
	fault    atomic.Pointer[fault]
	etcdFull atomic.Bool
	// host learns the server's time from its responses.
	host hostFacts

	mu      sync.Mutex
	objects *kube.Cache // nil until all objects have been listed once
}

// New loads the credentials. It does not connect.
func New(cfg Config) (*Connection, error) {
	load := func() (*apiservers.Servers, error) { return apiservers.Load(cfg.Kubeconfig, cfg.Servers) }
	if cfg.Kubeconfig == "" && cfg.ServiceAccount != "" {
		load = func() (*apiservers.Servers, error) {
			return apiservers.LoadServiceAccount(cfg.ServiceAccount, cfg.Servers)
		}
	}
	all, err := load()
	if err != nil {
		return nil, err
	}
	config := all.Config()
	c := &Connection{cfg: cfg, config: config, servers: all}
	if cfg.Observer != nil {
		c.host.changed = cfg.Observer.ClockOffsetChanged
	}
	all.LogSwitches(cfg.Log)
	config.QPS = -1 // the events on this host bound the writes
	config.UserAgent = "quorate-agent"
	config.Wrap(c.host.wrap)
	config.Wrap(c.watchWrites)
	if c.client, err = kube.New(config); err != nil {
		return nil, err
	}
	return c, nil
}

// Client returns the client for direct reads and for writes.
func (c *Connection) Client() *kube.Client { return c.client }

// Reachable reports whether the API server answers the probes and, as far as is known, accepts writes.
func (c *Connection) Reachable() bool { return c.reached.Load() }

// HostFacts returns status.agent.host. scanned says whether the host inventory is complete.
func (c *Connection) HostFacts(scanned bool) *v1alpha1.AgentHost { return c.host.get(scanned) }

// ServerTime estimates the API server's clock. It is the host's clock until the server has answered.
func (c *Connection) ServerTime() time.Time { return c.host.apiTime() }

// Close closes the network connections.
func (c *Connection) Close() { c.servers.CloseAll() }

// Run probes the API server and keeps the cache filled until ctx ends.
func (c *Connection) Run(ctx context.Context) {
	go c.servers.Discover(ctx, c.cfg.Log)
	stop := func() {}
	defer func() { stop() }()
	failures, connected := 0, false
	lastReady := time.Now()
	for {
		interval := c.interval()
		next := time.After(tick.Until(interval))
		if err := c.probe(ctx, interval); err == nil {
			lastReady = time.Now()
			if failures = 0; !c.reached.Load() {
				c.cfg.Log.Info("The API server is reachable")
				if !connected {
					stop()
					stop, connected = c.connect(ctx), true
				}
				c.fault.Store(nil)
				c.reached.Store(true)
				c.cfg.Observer.ReachabilityChanged(ctx, true)
			}
		} else {
			failures++
			if failures >= probeFailures {
				c.recordFault(err, time.Now())
			}
			if failures == probeFailures {
				logging.Warn(c.cfg.Log, "The API server is unreachable; resources keep running", "reason", err.Error())
				c.reached.Store(false)
				c.cfg.Observer.ReachabilityChanged(ctx, false)
			}
			silence := min(time.Since(lastReady), time.Since(c.servers.LastData()))
			if connected && failures >= probeFailures && connectionsLost(err, silence) {
				connected = false
				// A connection that hangs would keep a write or a watch for minutes.
				c.servers.CloseAll()
			}
		}
		select {
		case <-ctx.Done():
			return
		case <-next:
		}
	}
}

func (c *Connection) interval() time.Duration {
	if c.cfg.FastProbes() {
		return fastProbeInterval
	}
	return probeInterval
}

// connectionsLost reports whether to drop all connections after a failed probe, and to list everything again afterwards. That adds
// load, so a server that may only be slow gets much longer.
func connectionsLost(err error, silence time.Duration) bool {
	switch {
	case errors.Is(err, errEtcdFull):
		return false
	case errors.Is(err, apiservers.ErrNoAnswer):
		return silence >= apiservers.MaxTimeout
	}
	return silence >= probeFailures*probeInterval
}

// probe probes the servers once. usual is the time limit unless they are slow.
func (c *Connection) probe(ctx context.Context, usual time.Duration) error {
	began := time.Now()
	err := c.servers.Check(ctx, usual)
	onlySlow := c.reached.Load() && errors.Is(err, apiservers.ErrNoAnswer) && c.servers.LastData().After(began)
	if err != nil && !onlySlow {
		return err
	}
	if !c.etcdFull.Load() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, c.servers.Timeout(usual))
	defer cancel()
	return c.probeWrite(ctx)
}

// connect lists and watches everything anew. A cache that has just been cut off would come back by itself, but only after its
// growing pauses.
func (c *Connection) connect(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		for ctx.Err() == nil {
			if err := c.watch(ctx); err != nil && ctx.Err() == nil {
				c.cfg.Log.Error(err, "Failed to watch API objects; retrying")
				_ = tick.Sleep(ctx, time.Second) // the loop checks ctx
			}
		}
	}()
	return cancel
}

func (c *Connection) watch(ctx context.Context) error {
	var indexes []kube.Index
	for name, value := range ResourceIndexes {
		indexes = append(indexes, kube.Index{
			Of: &v1alpha1.Resource{}, Name: name, Value: func(o kube.Object) string { return value(o.(*v1alpha1.Resource)) },
		})
	}
	objects, err := kube.NewCache(c.config, c.changed, indexes,
		&v1alpha1.Cluster{}, &v1alpha1.Node{}, &v1alpha1.QuorumConfig{}, &v1alpha1.ResourceGroup{}, &v1alpha1.Resource{})
	if err != nil {
		return err
	}
	if err := objects.Transform(forCache); err != nil {
		return err
	}
	ended := make(chan struct{})
	go func() {
		objects.Run(ctx)
		close(ended)
	}()
	if !objects.Complete(ctx) {
		return fmt.Errorf("listing all objects: %w", ctx.Err())
	}
	c.mu.Lock()
	c.objects = objects
	c.mu.Unlock()
	c.cfg.Observer.ObjectChanged(nil)
	<-ended
	return nil
}

// changed is told of each object that is not as it was; a resource that was moved concerns the group that it has left, too.
func (c *Connection) changed(before, after kube.Object) {
	c.cfg.Observer.ObjectChanged(after)
	if r, ok := before.(*v1alpha1.Resource); ok && r.Spec.GroupName != after.(*v1alpha1.Resource).Spec.GroupName {
		c.cfg.Observer.ObjectChanged(before)
	}
}

// UncheckedReader is Reader for the Identity itself: it also serves a duplicate agent.
func (c *Connection) UncheckedReader() *Reader {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.objects == nil {
		return nil
	}
	w := &Reader{Cache: c.objects, Server: c.client}
	if c.Reachable() {
		w.minTimeout = c.servers.Timeout(0)
	}
	return w
}
