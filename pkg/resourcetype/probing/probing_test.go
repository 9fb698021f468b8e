package probing

import (
	"context"
	"errors"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
)

func TestKillAfterTimeoutIsNotAnExit(t *testing.T) {
	ctx, timeOut := context.WithCancel(t.Context())
	defer timeOut()
	refused := errors.New("connection refused")
	killed := func(ctx context.Context) error {
		<-ctx.Done()
		return nil
	}
	probe := func(context.Context, *v1alpha1.Probe) error {
		timeOut()
		return refused
	}
	ended, err, last := Await(ctx, &v1alpha1.Probe{}, 0, killed, probe)
	if ended || !errors.Is(err, context.Canceled) || !errors.Is(last, refused) {
		t.Errorf("Await() = %t, %v, %v; want the cancellation and the probe's error", ended, err, last)
	}
}
