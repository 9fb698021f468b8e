package blockio

import (
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/resourcetype"
)

func TestLimitNeverCapsTheOperatorsTimeout(t *testing.T) {
	for pending, want := range map[time.Duration]time.Duration{
		0: flushLimit, time.Second: flushLimit, v1alpha1.DefaultPendingTimeout: flushLimit, time.Hour: time.Hour,
	} {
		ctx := AllowPendingTimeout(t.Context(), &resourcetype.Instance{PendingTimeout: pending})
		if got := Limit(ctx, flushLimit); got != want {
			t.Errorf("pendingTimeout %s allows %s, want %s", pending, got, want)
		}
	}
}
