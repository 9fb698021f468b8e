package kube

import (
	"context"
	"errors"
	"io"
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/rest"

	"github.com/quorate/quorate/api/v1alpha1"
)

// stallingProxy swallows the rest of all responses that are open when stalled is set.
type stallingProxy struct {
	next    http.RoundTripper
	stalled *atomic.Bool
}

func (p stallingProxy) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := p.next.RoundTrip(request)
	if err == nil && !p.stalled.Load() {
		response.Body = stallingBody{response.Body, p.stalled}
	}
	return response, err
}

type stallingBody struct {
	io.ReadCloser
	stalled *atomic.Bool
}

func (b stallingBody) Read(p []byte) (int, error) {
	for {
		n, err := b.ReadCloser.Read(p)
		if err != nil || !b.stalled.Load() {
			return n, err
		}
	}
}

func TestCacheRecoversFromAStalledWatch(t *testing.T) {
	var stalled atomic.Bool
	config := rest.CopyConfig(server.Config)
	config.Wrap(func(next http.RoundTripper) http.RoundTripper { return stallingProxy{next, &stalled} })
	seen := make(chan string, 16)
	cache, err := NewCache(config, func(_, after Object) { seen <- after.GetName() }, nil, &v1alpha1.ResourceGroup{})
	must(t, err)
	go cache.Run(t.Context())
	cache.Complete(t.Context())
	for _, name := range []string{"before-the-stall", "after-the-stall"} {
		group := &v1alpha1.ResourceGroup{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: name}}
		group.Spec.ClusterName = "main"
		must(t, client(t).Create(t.Context(), group))
		for got := ""; got != name; {
			select {
			case got = <-seen:
			case <-time.After(time.Minute):
				t.Fatalf("the cache never got %s", name)
			}
		}
		stalled.Store(true)
	}
}

func TestWorkingWatchOutlastsItsRenewal(t *testing.T) {
	for name, refusal := range map[string]error{"slow server": nil, "overloaded server": errors.New("429")} {
		synctest.Test(t, func(t *testing.T) {
			old, repeating := watch.NewRaceFreeFake(), watch.NewRaceFreeFake()
			opened := 0
			w, err := renewing(func(context.Context, metav1.ListOptions) (watch.Interface, error) {
				if opened++; opened == 1 {
					return old, nil
				}
				time.Sleep(2 * time.Second)
				return repeating, refusal
			}, urgentSilence)(t.Context(), metav1.ListOptions{ResourceVersion: "1"})
			must(t, err)
			defer w.Stop()
			time.Sleep(urgentSilence + time.Second)
			for _, version := range []string{"2", "3"} {
				object := &v1alpha1.Node{ObjectMeta: metav1.ObjectMeta{ResourceVersion: version}}
				old.Modify(object)
				repeating.Modify(object)
				if got := <-w.ResultChan(); got.Object != object {
					t.Fatalf("%s: got %v, want version %s", name, got, version)
				}
				time.Sleep(2 * time.Second)
			}
		})
	}
}

// A write to another kind leaves the server's cache of this kind behind etcd.
func TestWatchBeginsAfterUnrelatedWrites(t *testing.T) {
	c := client(t)
	group := &v1alpha1.ResourceGroup{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "watched"}}
	group.Spec.ClusterName = "main"
	must(t, c.Create(t.Context(), group))
	other := &coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "other"}}
	must(t, c.Create(t.Context(), other))
	w, err := c.Watch(t.Context(), group, "metadata.name=watched")
	must(t, err)
	defer w.Stop()
	if event := <-w.ResultChan(); event.Type != watch.Added {
		t.Errorf("the watch began with %v", event)
	}
}

// The objects of a streamed list come in no order, so a watch cannot continue from one of them.
func TestStreamedListIsRenewedOnlyAfterItsEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stream := watch.NewRaceFreeFake()
		requests := make(chan metav1.ListOptions, 8)
		open := func(_ context.Context, options metav1.ListOptions) (watch.Interface, error) {
			if options.SendInitialEvents != nil {
				return stream, nil
			}
			requests <- options
			return watch.NewRaceFreeFake(), nil
		}
		list := metav1.ListOptions{SendInitialEvents: new(true), ResourceVersionMatch: "NotOlderThan"}
		w, err := renewing(open, urgentSilence)(t.Context(), list)
		must(t, err)
		defer w.Stop()
		stream.Add(&v1alpha1.Node{ObjectMeta: metav1.ObjectMeta{ResourceVersion: "3"}})
		<-w.ResultChan()
		time.Sleep(2*urgentSilence + time.Second)
		if stream.IsStopped() {
			t.Fatal("the watch was renewed during the list")
		}
		end := map[string]string{metav1.InitialEventsAnnotationKey: "true"}
		stream.Action(watch.Bookmark, &v1alpha1.Node{ObjectMeta: metav1.ObjectMeta{ResourceVersion: "9", Annotations: end}})
		<-w.ResultChan()
		if got := <-requests; got.ResourceVersion != "9" || got.ResourceVersionMatch != "" {
			t.Errorf("the watch continues with %+v", got)
		}
	})
}
