package hyper

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/autonomy"
)

const many = autonomy.DefaultMany + 5

// crowdOn are groups with an address each that prefer a host.
func crowdOn(host string) string {
	var all strings.Builder
	for i := range many {
		fmt.Fprintf(&all, `---
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: crowd-%[1]d, namespace: demo, labels: {crowd: "yes"}}
spec: {clusterName: demo, preferredOwners: [%[2]s]}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: crowd-%[1]d-ip, namespace: demo}
spec: {groupName: crowd-%[1]d, type: IPAddress, ipAddress: {network: lan, address: "fd77:2::c:%[3]x/64"}}
`, i, host, i+1)
	}
	return all.String()
}

// Power cut of a host with so many groups that the others do not wait for the API server, which is there: they decide about all of them at once, and
// it is told afterwards (J11).
func TestManyGroupsDieTogether(t *testing.T) {
	c := bed.Begin(t)
	spare := "node-c"
	c.Create(crowdOn(spare))
	online := func(what string, there func(*v1alpha1.ResourceGroup) bool) {
		t.Helper()
		c.Within(2*recovery).Await(what, func(ctx context.Context) (bool, string, error) {
			var list v1alpha1.ResourceGroupList
			err := c.Cluster.List(ctx, &list, client.InNamespace("demo"), client.MatchingLabels{"crowd": "yes"})
			n := 0
			for i := range list.Items {
				if g := &list.Items[i]; g.Status.State == v1alpha1.GroupOnline && there(g) {
					n++
				}
			}
			return n == many, fmt.Sprint(n, " are"), err
		})
	}
	online("all are on "+spare, func(g *v1alpha1.ResourceGroup) bool { return g.Status.Owner == spare })
	time.Sleep(2 * time.Second) // every host has what it knows of them
	before := c.Group("crowd-0")
	cut, err := c.Kill(c.Ctx, spare)
	c.Must(err)
	c.AwaitJournal(true, "node-a", "node-b")
	online("all are elsewhere, and the API server has it", func(g *v1alpha1.ResourceGroup) bool {
		return g.Status.Owner != spare && g.Status.LastFailover != nil && g.Status.LastFailover.From == spare
	})
	written(c, "node-a", "node-b")
	t.Logf("%d groups: %s after the power cut the API server has everything", many, time.Since(cut.Cut.Wall).Round(time.Millisecond))
	after := c.Group("crowd-0")
	// What hosts decide begins far above what controllers do (J4).
	if a, b := before.Status.Assignment.Epoch, after.Status.Assignment.Epoch; b < a+256 {
		t.Errorf("epoch %d follows %d: the hosts have not decided about it", b, a)
	}
	c.Rejoin(spare)
}
