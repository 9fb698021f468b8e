package kube

import (
	"context"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/tools/cache"

	"github.com/quorate/quorate/api/v1alpha1"
)

const (
	// urgentSilence bounds how long a stalled watch can delay a failover.
	urgentSilence = 5 * time.Second
	// usualSilence is longer than the minute between two bookmarks, so it renews no watch that works.
	usualSilence = 75 * time.Second
)

func silenceFor(of Object) time.Duration {
	switch of.(type) {
	case *v1alpha1.ResourceGroup, *v1alpha1.Resource:
		return urgentSilence
	}
	return usualSilence
}

// renewing replaces each watch that has been silent for this long. A stream can stall, in a proxy for example, while
// other requests succeed, and it then looks like one without changes.
//
// The new watch continues from the last event, so nothing is listed again. The old one stays in use until the new one
// is open, so a server that refuses new requests does not cost a watch that works.
func renewing(open cache.WatchFuncWithContext, silence time.Duration) cache.WatchFuncWithContext {
	return func(ctx context.Context, options metav1.ListOptions) (watch.Interface, error) {
		first, err := open(ctx, options)
		if err != nil {
			return nil, err
		}
		ctx, cancel := context.WithCancel(ctx)
		w := &renewedWatch{open: open, options: options, current: first, cancel: cancel, out: make(chan watch.Event)}
		go w.run(ctx, silence)
		return w, nil
	}
}

// renewedWatch joins successive watches into one.
type renewedWatch struct {
	open cache.WatchFuncWithContext
	// options would continue after the last event.
	options metav1.ListOptions
	current watch.Interface
	cancel  context.CancelFunc
	out     chan watch.Event
}

// renewal is a watch that begins after a version. It is nil if the request failed.
type renewal struct {
	watch   watch.Interface
	version string
}

func (w *renewedWatch) Stop()                          { w.cancel() }
func (w *renewedWatch) ResultChan() <-chan watch.Event { return w.out }

func (w *renewedWatch) run(ctx context.Context, silence time.Duration) {
	defer close(w.out)
	defer func() { w.current.Stop() }()
	timer := time.NewTimer(silence)
	defer timer.Stop()
	opened := make(chan renewal)
	opening := false
	for {
		select {
		case <-ctx.Done():
			return
		case event, more := <-w.current.ResultChan():
			if !more || !w.forward(ctx, event) {
				return
			}
		case <-timer.C:
			if listed := w.options.SendInitialEvents == nil; listed && !opening {
				opening = true
				go w.reopen(ctx, w.options, opened)
			}
		case next := <-opened:
			opening = false
			w.replace(next)
		}
		timer.Reset(silence)
	}
}

func (w *renewedWatch) forward(ctx context.Context, event watch.Event) bool {
	if o, ok := event.Object.(metav1.Object); ok {
		w.options.ResourceVersion = o.GetResourceVersion()
		if event.Type == watch.Bookmark && o.GetAnnotations()[metav1.InitialEventsAnnotationKey] == "true" {
			w.options.SendInitialEvents = nil
			w.options.ResourceVersionMatch = ""
		}
	}
	select {
	case w.out <- event:
		return true
	case <-ctx.Done():
		return false
	}
}

func (w *renewedWatch) reopen(ctx context.Context, options metav1.ListOptions, opened chan<- renewal) {
	next := renewal{version: options.ResourceVersion}
	if stream, err := w.open(ctx, options); err == nil {
		next.watch = stream
	}
	select {
	case opened <- next:
	case <-ctx.Done():
		if next.watch != nil {
			next.watch.Stop()
		}
	}
}

func (w *renewedWatch) replace(next renewal) {
	switch {
	case next.watch == nil:
	case next.version != w.options.ResourceVersion: // the old watch works, and the new one would repeat its events
		next.watch.Stop()
	default:
		w.current.Stop()
		w.current = next.watch
	}
}
