package servers

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// The crashed primary's data still has the command line with the former name.
func TestRenameWhileAHostIsDown(t *testing.T) {
	a, b := newPair(t, oneDirectory)
	a.commitRows()
	failDuringCommit(a, b)
	b.demote()
	b.crash()

	each(func(n *node) { n.set(func() { n.resource = "orders" }) }, a, b)
	b.boot()
	b.promote()
	a.boot()
	a.follow(b)

	state := a.await("a verdict", func(s resourcetype.InstanceState) bool {
		return s.Reason == v1alpha1.InstanceReasonDiverged || a.copies() > 0
	})
	if strings.Contains(state.Message, "Quorate did not start") {
		t.Errorf("%s: %s", state.Reason, state.Message)
	}
}
