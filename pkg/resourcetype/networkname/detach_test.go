package networkname

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/pkg/dnsupdate/dnsupdatetest"
)

func TestNextAgentContinuesARequiredRegistration(t *testing.T) {
	s, dir := server(t), t.TempDir()
	s.Set(dnsupdatetest.Faults{QueryRcode: dns.RcodeRefused})
	h := start(t, dir)
	inst := h.instance(s, 4, `,"required":true`)
	ctx, cancel := context.WithTimeoutCause(t.Context(), 100*time.Millisecond, proc.ErrDetached)
	defer cancel()
	if err := h.Online(ctx, inst); !errors.Is(err, proc.ErrDetached) {
		t.Fatalf("Online() = %v", err)
	}
	h.cancel()
	s.Set(dnsupdatetest.Faults{})
	must(t, start(t, dir).Adopt(t.Context(), inst))
	says(t, s, "192.0.2.7 2001:db8::7")
}
