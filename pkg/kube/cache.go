package kube

import (
	"context"
	"fmt"
	"reflect"
	"sync"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/cache"

	"github.com/quorate/quorate/internal/appliers"
)

// Cache has copies of all objects of some kinds, and follows what changes. What it returns is shared: nothing may change it.
type Cache struct {
	informers map[reflect.Type]cache.SharedIndexInformer
}

// Index finds objects of a kind by a value, within their namespace.
type Index struct {
	Of    Object
	Name  string
	Value func(Object) string
}

// NewCache makes a cache of the kinds of these objects, over connections of its own. changed is told of each object that appears, goes,
// or is another one than before; before is nil if there was none.
func NewCache(config *rest.Config, changed func(before, after Object), indexes []Index, of ...Object) (*Cache, error) {
	client, err := New(config)
	if err != nil {
		return nil, err
	}
	c := &Cache{informers: map[reflect.Type]cache.SharedIndexInformer{}}
	for _, o := range of {
		k, err := client.servedAt(o)
		if err != nil {
			return nil, err
		}
		source := cache.NewListWatchFromClient(client.groups[k.group], k.resource, "", fields.Everything())
		source.WatchFuncWithContext = renewing(source.WatchFuncWithContext, silenceFor(o))
		lists := cache.ToListWatcherWithWatchListSemantics(source, client.groups[k.group])
		informer := cache.NewSharedIndexInformer(lists, o, 0, cache.Indexers{})
		c.informers[reflect.TypeOf(o)] = informer
		if err := informer.SetTransform(withoutManagers); err != nil {
			return nil, fmt.Errorf("watching %T: %w", o, err)
		}
		if _, err := informer.AddEventHandler(handler(changed)); err != nil {
			return nil, fmt.Errorf("watching %T: %w", o, err)
		}
	}
	for _, i := range indexes {
		value := func(o any) ([]string, error) {
			object := o.(Object)
			return []string{indexed(object.GetNamespace(), i.Value(object))}, nil
		}
		if err := c.informers[reflect.TypeOf(i.Of)].AddIndexers(cache.Indexers{i.Name: value}); err != nil {
			return nil, fmt.Errorf("indexing %T: %w", i.Of, err)
		}
	}
	return c, nil
}

// Transform passes every object through change before it is stored. It must be called before Run; change must be idempotent.
func (c *Cache) Transform(change func(Object) Object) error {
	for kind, informer := range c.informers {
		err := informer.SetTransform(func(o any) (any, error) {
			if object, ok := o.(Object); ok {
				o = change(object)
			}
			return withoutManagers(o)
		})
		if err != nil {
			return fmt.Errorf("watching %v: %w", kind, err)
		}
	}
	return nil
}

func indexed(namespace, value string) string { return namespace + "/" + value }

// withoutManagers drops who manages which field: it can be more than all the rest. It keeps what a recovery needs.
func withoutManagers(o any) (any, error) {
	if object, err := meta.Accessor(o); err == nil {
		object.SetManagedFields(appliers.Of(object))
	}
	return o, nil
}

func handler(changed func(before, after Object)) cache.ResourceEventHandler {
	return cache.ResourceEventHandlerFuncs{
		AddFunc:    func(o any) { changed(nil, o.(Object)) },
		UpdateFunc: func(before, after any) { changed(before.(Object), after.(Object)) },
		DeleteFunc: func(o any) {
			if gone, unseen := o.(cache.DeletedFinalStateUnknown); unseen {
				o = gone.Obj
			}
			if object, ok := o.(Object); ok {
				changed(object, object)
			}
		},
	}
}

// Run follows the server until ctx ends.
func (c *Cache) Run(ctx context.Context) {
	var all sync.WaitGroup
	for _, informer := range c.informers {
		all.Go(func() { informer.RunWithContext(ctx) })
	}
	all.Wait()
}

// Complete waits until everything was listed once. It returns false if ctx ends before.
func (c *Cache) Complete(ctx context.Context) bool {
	var synced []cache.InformerSynced
	for _, informer := range c.informers {
		synced = append(synced, informer.HasSynced)
	}
	return cache.WaitForCacheSync(ctx.Done(), synced...)
}

// Get returns an object of the same kind as of, which may be nil; nil if there is none.
func (c *Cache) Get(of Object, key Key) (Object, error) {
	informer, err := c.informer(of)
	if err != nil {
		return nil, err
	}
	found, exists, err := informer.GetIndexer().GetByKey(cache.NewObjectName(key.Namespace, key.Name).String())
	if err != nil || !exists {
		return nil, err
	}
	return found.(Object), nil
}

// List returns all objects of the same kind as of, which may be nil.
func (c *Cache) List(of Object) ([]Object, error) {
	informer, err := c.informer(of)
	if err != nil {
		return nil, err
	}
	return objects(informer.GetIndexer().List()), nil
}

// By returns the objects of the same kind as of, which may be nil, that an index has for a value.
func (c *Cache) By(of Object, index, namespace, value string) ([]Object, error) {
	informer, err := c.informer(of)
	if err != nil {
		return nil, err
	}
	found, err := informer.GetIndexer().ByIndex(index, indexed(namespace, value))
	return objects(found), err
}

func (c *Cache) informer(of Object) (cache.SharedIndexInformer, error) {
	if informer := c.informers[reflect.TypeOf(of)]; informer != nil {
		return informer, nil
	}
	return nil, fmt.Errorf("the cache does not watch %T", of)
}

func objects(found []any) []Object {
	out := make([]Object, len(found))
	for i, o := range found {
		out[i] = o.(Object)
	}
	return out
}
