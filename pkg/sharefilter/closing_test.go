package sharefilter

import (
	"testing"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"

	"github.com/quorate/quorate/internal/testsupport/need"
)

// PretendNoLabels makes filters behave as on a kernel without connection labels, until the test ends.
func PretendNoLabels(t *testing.T) {
	t.Helper()
	probe := lacksLabels
	lacksLabels = func() bool { return true }
	t.Cleanup(func() { lacksLabels = probe })
}

func TestProbeOfKernelFeatures(t *testing.T) {
	need.Test(t, need.Network)

	if unsupported(verdict(expr.VerdictAccept)) {
		t.Error("a plain rule counts as unsupported")
	}

	// No kernel can set a connection's state. nft_ct_set_init refuses labels in the same way if they are not built in.
	setState := rule{
		&expr.Immediate{Register: register, Data: make([]byte, 4)},
		&expr.Ct{Key: expr.CtKeySTATE, SourceRegister: true, Register: register},
	}
	if !unsupported(setState) {
		t.Error("a rule that the kernel refuses counts as supported")
	}

	if tables, err := new(nftables.Conn).ListTables(); err != nil || len(tables) > 0 {
		t.Errorf("the probes have left the tables %v (%v)", tables, err)
	}
}
