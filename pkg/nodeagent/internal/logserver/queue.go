package logserver

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/kube"
)

// item is a request that is due for its answer or, once answered, for its deletion.
type item struct {
	request  *v1alpha1.LogRequest
	answered bool
	due      time.Time
}

// queue orders the work. Namespaces take turns, so that a flood of requests in one does not starve the others.
type queue struct {
	items map[kube.Key]*item
	// served is when each namespace last had a turn.
	served map[string]time.Time
}

func newQueue() *queue { return &queue{items: map[kube.Key]*item{}, served: map[string]time.Time{}} }

// put adds a request that is not known yet. It keeps neither the answer nor any metadata that a user could inflate.
func (q *queue) put(request *v1alpha1.LogRequest, now time.Time) {
	key := kube.KeyOf(request)
	if known := q.items[key]; known != nil && known.request.UID == request.UID {
		return
	}
	identity := metav1.ObjectMeta{Namespace: request.Namespace, Name: request.Name, UID: request.UID}
	added := &item{request: &v1alpha1.LogRequest{ObjectMeta: identity, Spec: request.Spec}, due: now}
	if request.Status.Result != "" {
		added.answered, added.due = true, now.Add(retention)
	}
	q.items[key] = added
}

func (q *queue) remove(request *v1alpha1.LogRequest) {
	delete(q.items, kube.KeyOf(request))
	if len(q.items) == 0 {
		clear(q.served)
	}
}

// firstDue returns the earliest time at which there is work.
func (q *queue) firstDue() (due time.Time, exists bool) {
	for _, i := range q.items {
		if !exists || i.due.Before(due) {
			due, exists = i.due, true
		}
	}
	return due, exists
}

// next returns the oldest due item of the namespace whose turn it is, or nil.
func (q *queue) next(now time.Time) *item {
	var chosen *item
	for _, i := range q.items {
		if !i.due.After(now) && (chosen == nil || q.precedes(i, chosen)) {
			chosen = i
		}
	}
	if chosen != nil {
		q.served[chosen.request.Namespace] = now
	}
	return chosen
}

func (q *queue) precedes(a, b *item) bool {
	if order := q.served[a.request.Namespace].Compare(q.served[b.request.Namespace]); order != 0 {
		return order < 0
	}
	return a.due.Before(b.due)
}
