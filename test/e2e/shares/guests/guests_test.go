package guests

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/internal/fileserver"
	"github.com/quorate/quorate/test/lab"
)

// Two guests on the client network reach each other and the lab's hosts, and have no route to anywhere else.
func TestTwoOnTheClientNetwork(t *testing.T) {
	ctx := t.Context()
	l := e2etest.UpWithoutCluster(t, lab.Options{Name: "guests", Hosts: 1, NoControlPlane: true})
	addresses := []string{"10.77.2.240", "10.77.2.241"}
	var guests []*fileserver.Guest
	for _, address := range addresses {
		g, err := fileserver.StartGuest(ctx, l, address)
		beside.Must(t, err)
		t.Cleanup(g.Stop)
		guests = append(guests, g)
	}
	for i, g := range guests {
		for _, peer := range []string{addresses[1-i], "10.77.2.11"} {
			if _, err := g.Run(ctx, "ping", "-c", "1", "-w", "60", peer); err != nil {
				t.Errorf("%s does not reach %s: %v", addresses[i], peer, err)
			}
		}
		routes, err := g.Run(ctx, "ip", "-4", "route")
		beside.Must(t, err)
		if !strings.HasPrefix(routes, "10.77.2.0/24 dev eth0") || strings.Count(routes, "\n") != 1 {
			t.Errorf("%s has the routes %q, want only that of the client network", addresses[i], routes)
		}
	}
}
