package barehosts

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/test/observe"
)

// Writer creates ConfigMaps one after the other, and records those that the API has acknowledged.
type Writer struct {
	api coreclient.ConfigMapInterface

	mu     sync.Mutex
	writes []write
}

type write struct {
	name               string
	uid                types.UID
	sent, acknowledged time.Time
}

// StartWriter writes until ctx ends.
func StartWriter(ctx context.Context, kubeconfig string) (*Writer, error) {
	config, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
	if err != nil {
		return nil, err
	}
	config.QPS = -1
	config.NextProtos = []string{"http/1.1"} // HTTP/2 would keep using the connection to a dead host after a timeout
	core, err := coreclient.NewForConfig(config)
	if err != nil {
		return nil, err
	}
	w := &Writer{api: core.ConfigMaps("default")}
	go func() {
		for tick.Sleep(ctx, 50*time.Millisecond) == nil {
			w.write(ctx)
		}
	}()
	return w, nil
}

func (w *Writer) write(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	sent := time.Now()
	created, err := w.api.Create(ctx, &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{GenerateName: "write-"}}, metav1.CreateOptions{})
	if err != nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.writes = append(w.writes, write{name: created.Name, uid: created.UID, sent: sent, acknowledged: time.Now()})
}

func (w *Writer) acknowledged() []write {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clip(w.writes)
}

// Await waits until the API acknowledges a write that was sent after since, and returns the time of that answer.
func (w *Writer) Await(ctx context.Context, since time.Time) (at time.Time, err error) {
	err = observe.Wait(ctx, patience, "the API accepts a write", func(context.Context) (bool, string, error) {
		for _, written := range w.acknowledged() {
			if written.sent.After(since) {
				at = written.acknowledged
				return true, "", nil
			}
		}
		return false, "no acknowledgement", nil
	})
	return at, err
}

// Verify checks that the API has every acknowledged write, and returns their number.
func (w *Writer) Verify(ctx context.Context) (int, error) {
	want := w.acknowledged()
	list, err := w.api.List(ctx, metav1.ListOptions{})
	if err != nil {
		return 0, err
	}
	stored := map[types.UID]bool{}
	for _, item := range list.Items {
		stored[item.UID] = true
	}
	for _, written := range want {
		if !stored[written.uid] {
			return 0, fmt.Errorf("ConfigMap %s was acknowledged at %s, and is lost", written.name, written.acknowledged.Format(time.StampMilli))
		}
	}
	return len(want), nil
}
