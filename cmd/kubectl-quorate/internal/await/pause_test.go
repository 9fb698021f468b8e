package await

import (
	"context"
	"io"
	"testing"
	"testing/synctest"
	"time"
)

func TestAStalledPollDoesNotUseUpTheTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		polls := 0
		w := Waiter{Timeout: 15 * time.Second, Out: io.Discard, Poll: func(context.Context) ([]Status, error) {
			if polls++; polls == 1 {
				time.Sleep(10 * time.Second)
			}
			return []Status{{Name: "group", Done: polls > 1}}, nil
		}}
		if missing, err := w.Wait(t.Context()); err != nil || len(missing) > 0 {
			t.Errorf("got %q, %v", missing, err)
		}
	})
}
