package standalone

import (
	"context"
	"strconv"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/internal/tick"
)

// FollowChanges keeps this host's latest save current until ctx ends, so that a rebuild here loses no Secret. It does not
// report a failed save: the API may be starting or moving, and the timer's save reports the errors that last.
func FollowChanges(ctx context.Context) error {
	if _, err := readMember(); err != nil {
		return err
	}

	for pause := time.Second; tick.Sleep(ctx, pause) == nil; {
		pause = time.Second
		if saveAndAwaitChange(ctx) != nil {
			pause = 3 * time.Second
		}
	}
	return nil
}

func saveAndAwaitChange(ctx context.Context) error {
	api, err := connectWithTimeout(0)
	if err != nil {
		return err
	}
	defer api.servers.CloseAll()
	var current saved
	read := func(ctx context.Context) (_ saved, err error) {
		ctx, cancel := context.WithTimeout(ctx, time.Minute)
		defer cancel()
		current, err = api.collect(ctx)
		return current, err
	}
	if err := hostSaves.update(ctx, read, false); err != nil {
		return err
	}
	ctx, changed := context.WithCancel(ctx)
	defer changed()
	for _, kind := range savedKinds {
		list := &unstructured.UnstructuredList{}
		list.SetGroupVersionKind(kind)
		since := &metav1.ListOptions{ResourceVersion: strconv.FormatInt(current.Position.Revision, 10)}
		watch, err := api.Watch(ctx, list, &client.ListOptions{Raw: since})
		if err != nil {
			return err
		}
		defer watch.Stop()
		go func() {
			<-watch.ResultChan()
			changed()
		}()
	}
	<-ctx.Done()
	return nil
}
