package cluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/kube"
)

// queue is a work queue of the publisher with its workers, in simulated time. It has only the methods that the publisher's steps call.
type queue[T comparable] struct {
	workqueue.TypedRateLimitingInterface[T]
	agent   *agent
	compare func(a, b T) int
	handle  func(T) error

	ready    map[T]bool
	due      map[T]time.Duration
	failures map[T]int
}

func newQueue[T comparable](a *agent, compare func(a, b T) int, handle func(T) error) *queue[T] {
	return &queue[T]{agent: a, compare: compare, handle: handle, ready: map[T]bool{}, due: map[T]time.Duration{}, failures: map[T]int{}}
}

func (q *queue[T]) Add(item T) {
	if len(q.ready) == 0 {
		c := q.agent.node.c
		q.agent.after(c.Between(300*time.Microsecond, 3*time.Millisecond)+c.api.delay(), q.drain)
	}
	q.ready[item] = true
}

// AddAfter keeps only the earliest time of an item, as the real queue does.
func (q *queue[T]) AddAfter(item T, d time.Duration) {
	at := q.agent.node.c.Now() + d
	if due, waits := q.due[item]; waits && due <= at {
		return
	}
	q.due[item] = at
	q.agent.after(d, func() {
		if q.due[item] == at {
			delete(q.due, item)
			q.Add(item)
		}
	})
}

func (q *queue[T]) drain() {
	items := slices.SortedFunc(maps.Keys(q.ready), q.compare)
	clear(q.ready)
	for _, item := range items {
		if q.handle(item) == nil {
			delete(q.failures, item)
			continue
		}
		q.AddAfter(item, min(2*time.Second, 20*time.Millisecond<<min(q.failures[item], 7)))
		q.failures[item]++
	}
}

// Apply implements publish.Writer: server-side apply of the fields that an agent owns.
func (c *connection) Apply(_ context.Context, applied kube.Applied) (string, error) {
	n := c.agent.node
	server := n.c.api
	if !server.reachable(n) || server.readOnly || n.writesRefused {
		return "", errUnreachable
	}
	switch before := server.objects[ref{applied.Kind, applied.Key.Name}].(type) {
	case *v1alpha1.Node:
		changed := *before
		changed.Status.Agent = applied.Fields["status"].(map[string]any)["agent"].(*v1alpha1.AgentStatus)
		server.put(&changed)
	case *v1alpha1.Resource:
		changed := *before
		if !applyStatus(&changed.Status, applied.Fields["status"].(v1alpha1.ResourceStatus), applied.Manager) {
			return "", apierrors.NewForbidden(schema.GroupResource{Resource: applied.Kind}, applied.Key.Name, errors.New("the epoch must not fall"))
		}
		server.put(&changed)
	default:
		if applied.Kind != "Lease" {
			return "", apierrors.NewNotFound(schema.GroupResource{Resource: applied.Kind}, applied.Key.Name)
		}
		lease := &coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{Namespace: applied.Key.Namespace, Name: applied.Key.Name}}
		lease.Spec.HolderIdentity, lease.Spec.RenewTime = &n.name, &metav1.MicroTime{Time: n.c.wall()}
		server.put(lease)
		server.reportedAt = n.c.Now()
	}
	if server.timesOut() {
		return "", apierrors.NewTimeoutError("the answer is late", 1)
	}
	return "", nil
}

// applyStatus merges an owner's status, or a member's entry, into a resource's status. It is false if the API's validation refuses it.
func applyStatus(into *v1alpha1.ResourceStatus, status v1alpha1.ResourceStatus, manager string) bool {
	before := *into
	if manager == v1alpha1.AgentFieldManager {
		*into = status
		into.Conditions, into.Members, into.ForeignReservation, into.Accepted = before.Conditions, before.Members, before.ForeignReservation, before.Accepted
		into.OriginalUID = before.OriginalUID
		return status.Epoch >= before.Epoch
	}
	entry := status.Members[0]
	into.Members = slices.Clone(before.Members)
	i := slices.IndexFunc(into.Members, func(m v1alpha1.ResourceMember) bool { return m.Node == entry.Node })
	if i < 0 {
		into.Members = append(into.Members, entry)
		return true
	}
	into.Members[i] = entry
	return entry.Epoch >= before.Members[i].Epoch
}

// PatchStatus implements publish.Writer. An agent needs it only when the API's definitions are older than itself.
func (c *connection) PatchStatus(_ context.Context, o kube.Object, _ types.PatchType, _ []byte, _ string) error {
	return fmt.Errorf("the simulation does not patch the status of %T", o)
}
