package services

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/lastoutput"
	"github.com/quorate/quorate/pkg/resourcetype/genericapplication"
	"github.com/quorate/quorate/test/vm/guest"
	"github.com/quorate/quorate/test/vm/guest/systemd"
)

// TestGuestJournal: both outputs of an application reach the journal, also with limits, as another user, and in a virtual server, which does
// not see the journal's socket. Its failure says where to read on.
func TestGuestJournal(t *testing.T) {
	systemd.Require(t)
	inst := instance(t, "")
	inst.Type, inst.NetworkName = genericapplication.Name, "sales"
	inst.Spec = []byte(`{"genericApplication": {"mode": "OneShot", "output": "Journal", "user": "65534:65534", "useNetworkName": true,
		"limits": {"memory": "64Mi"}, "command": ["/bin/sh", "-c", "echo $(id -u) on $(hostname); echo in trouble >&2; exit 3"]}}`)
	err := genericapplication.New().Online(t.Context(), inst)
	if err == nil || !strings.Contains(err.Error(), "status 3") {
		t.Errorf("Online() = %v", err)
	}
	guest.Eventually(t, "the journal to have both lines", func() bool {
		tail, err := lastoutput.Read(t.Context(), genericapplication.New().Output(inst), lastoutput.Query{Lines: 2, Bytes: 100})
		return err == nil && tail.Text == "65534 on sales\nin trouble\n"
	})
}
