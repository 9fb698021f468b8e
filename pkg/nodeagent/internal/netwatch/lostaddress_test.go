package netwatch

import (
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
)

func TestLostAddressIsReportedBeforeTheNextScan(t *testing.T) {
	w := NewReachWatcher(ReachConfig{Now: func() time.Duration { return time.Minute }, OnChange: func() {}})
	scanned := []v1alpha1.AgentInterface{{Network: "lan", Name: "eth0", MTU: 1500}}
	w.take("lan", probeResult{noAddress: true})
	if got := w.Annotate(scanned)[0]; got.MTU != 0 || got.Name != "" {
		t.Errorf("without the address: %+v", got)
	}
	w.take("lan", probeResult{carrier: true, heard: true})
	if got := w.Annotate(scanned)[0]; got.MTU != 1500 {
		t.Errorf("with the address: %+v", got)
	}
}
