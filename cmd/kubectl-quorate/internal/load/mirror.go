package load

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
	eventsv1 "k8s.io/api/events/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	utilnet "k8s.io/apimachinery/pkg/util/net"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/rest"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/apiutil"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/overview"
	"github.com/quorate/quorate/pkg/snapshot"
)

// OwnEvents selects the Events about Quorate's objects. Kubernetes and other projects also have kinds Node and Cluster.
var OwnEvents = fields.OneTermEqualSelector("regarding.apiVersion", v1alpha1.SchemeGroupVersion.String())

const (
	// MaxEvents is how many of the newest Events a Mirror keeps.
	MaxEvents = 5000
	// relistDelay is the pause before a Mirror lists a kind again after its watch has ended.
	relistDelay = time.Second
)

// errNotSynced is the error of a Mirror that is still listing the objects.
var errNotSynced = errors.New("the objects are still being read from the API server")

// Mirror keeps a copy of Quorate's objects up to date. It hands out its objects without copying them, so callers must not
// change them.
type Mirror struct {
	// Changed receives a value after each change of the objects or of Err.
	Changed chan struct{}

	namespace  string
	withEvents bool
	// synced is set once Err has been nil.
	synced atomic.Bool

	clusters  store[*v1alpha1.Cluster]
	quorums   store[*v1alpha1.QuorumConfig]
	nodes     store[*v1alpha1.Node]
	groups    store[*v1alpha1.ResourceGroup]
	resources store[*v1alpha1.Resource]
	events    store[*eventsv1.Event]
}

// NewMirror returns an empty Mirror. A namespace restricts the groups and resources.
func NewMirror(namespace string, withEvents bool) *Mirror {
	m := &Mirror{Changed: make(chan struct{}, 1), namespace: namespace, withEvents: withEvents}
	m.clusters.onChange, m.quorums.onChange, m.nodes.onChange = m.notify, m.notify, m.notify
	m.groups.onChange, m.resources.onChange, m.events.onChange = m.notify, m.notify, m.notify
	m.events.limit = MaxEvents
	for _, fail := range []func(error){m.clusters.fail, m.quorums.fail, m.nodes.fail, m.groups.fail, m.resources.fail, m.events.fail} {
		fail(errNotSynced)
	}
	return m
}

func (m *Mirror) notify() {
	select {
	case m.Changed <- struct{}{}:
	default:
	}
}

// Err returns the reason why the objects may be out of date, or nil. Events do not count.
func (m *Mirror) Err() error {
	err := cmp.Or(m.clusters.err(), m.quorums.err(), m.nodes.err(), m.groups.err(), m.resources.err())
	if err == nil {
		m.synced.Store(true)
	}
	return err
}

// RetryAlways makes Run retry from its start.
func (m *Mirror) RetryAlways() { m.synced.Store(true) }

// Run watches the objects until the context ends. Until Err has first been nil, Run returns any error; afterwards it
// retries.
func (m *Mirror) Run(ctx context.Context, env *cli.Env) error {
	config, err := env.StreamConfig()
	if err != nil {
		return err
	}
	work, ctx := errgroup.WithContext(ctx)
	all, required := fields.Everything(), func() bool { return !m.synced.Load() }
	work.Go(func() error {
		return m.clusters.mirror(ctx, config, subject{&v1alpha1.Cluster{}, "clusters", "", all}, required)
	})
	work.Go(func() error {
		return m.quorums.mirror(ctx, config, subject{&v1alpha1.QuorumConfig{}, "quorumconfigs", "", all}, required)
	})
	work.Go(func() error {
		return m.nodes.mirror(ctx, config, subject{&v1alpha1.Node{}, "nodes", "", all}, required)
	})
	work.Go(func() error {
		return m.groups.mirror(ctx, config, subject{&v1alpha1.ResourceGroup{}, "resourcegroups", m.namespace, all}, required)
	})
	work.Go(func() error {
		return m.resources.mirror(ctx, config, subject{&v1alpha1.Resource{}, "resources", m.namespace, all}, required)
	})
	if m.withEvents {
		work.Go(func() error {
			return m.events.mirror(ctx, config, subject{&eventsv1.Event{}, "events", "", OwnEvents}, func() bool { return false })
		})
	}
	return work.Wait()
}

// Follow runs the Mirror, and calls onChange after each batch of changes while the objects are up to date. It returns the
// first error of either.
func (m *Mirror) Follow(ctx context.Context, env *cli.Env, onChange func() error) error {
	work, ctx := errgroup.WithContext(ctx)
	work.Go(func() error { return m.Run(ctx, env) })
	work.Go(func() error {
		for {
			select {
			case <-ctx.Done():
				return ctx.Err()
			case <-m.Changed:
				time.Sleep(debounce)
			}
			if m.Err() != nil {
				continue
			}
			if err := onChange(); err != nil {
				return err
			}
		}
	})
	return work.Wait()
}

// subject is what one reflector watches.
type subject struct {
	kind                client.Object
	resource, namespace string
	selector            fields.Selector
}

// mirror fills the store until the context ends, or until an error occurs while required is true.
func (s *store[T]) mirror(ctx context.Context, config *rest.Config, of subject, required func() bool) error {
	source, err := of.listWatch(config)
	if err != nil {
		return fmt.Errorf("creating the API client: %w", err)
	}
	for {
		err := toolscache.NewReflector(source, of.kind, s, 0).ListAndWatchWithContext(ctx)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		// The reflector returns nil if the API server ends the watch with an error, such as an expired resource version.
		s.fail(fmt.Errorf("watching %s: %w", of.resource, cmp.Or(err, errNotSynced)))
		if err != nil && required() {
			return s.err()
		}
		_ = tick.Sleep(ctx, relistDelay)
	}
}

func (of subject) listWatch(config *rest.Config) (*toolscache.ListWatch, error) {
	scheme, err := cli.NewScheme()
	if err != nil {
		return nil, err
	}
	kind, err := apiutil.GVKForObject(of.kind, scheme)
	if err != nil {
		return nil, err
	}
	connection, err := rest.HTTPClientFor(config)
	if err != nil {
		return nil, err
	}
	api, err := apiutil.RESTClientForGVK(kind, true, false, config, serializer.NewCodecFactory(scheme), connection)
	if err != nil {
		return nil, err
	}
	source := toolscache.NewListWatchFromClient(api, of.resource, of.namespace, of.selector)
	start := source.WatchFuncWithContext
	source.WatchFuncWithContext = func(ctx context.Context, options metav1.ListOptions) (watch.Interface, error) {
		w, err := start(ctx, options)
		if utilnet.IsConnectionRefused(err) {
			// A reflector that recognizes this error retries silently, with a backoff of up to 30 s.
			return nil, errors.New(err.Error())
		}
		return w, err
	}
	return source, nil
}

// Clusters returns the named cluster, or all clusters for an empty name. It fails as Lister.List does.
func (m *Mirror) Clusters(name string) ([]*snapshot.Objects, error) {
	found, err := pickClusters(m.clusters.list(), name)
	if err != nil {
		return nil, err
	}
	attachObjects(found, m.quorums.list(), m.nodes.list(), m.groups.list())
	attachResources(found, m.resources.list())
	return found, nil
}

// Inventory returns all objects, regardless of their cluster.
func (m *Mirror) Inventory() *overview.Inventory {
	return &overview.Inventory{
		Clusters: Names(m.clusters.list()), Quorums: m.quorums.list(), Nodes: m.nodes.list(), Groups: m.groups.list(), Resources: m.resources.list(),
	}
}

// Events returns the Events about Quorate's objects, and the reason why they may be incomplete.
func (m *Mirror) Events() ([]*eventsv1.Event, error) { return m.events.list(), m.events.err() }

// Values copies objects into a slice of values.
func Values[T any](objects []*T) []T {
	values := make([]T, len(objects))
	for i, object := range objects {
		values[i] = *object
	}
	return values
}
