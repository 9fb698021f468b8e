package administration

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

const settings = "/var/lib/settings"

// rename runs the command as Kubernetes' administrator.
func rename(c *e2etest.Test, from, to, want string) {
	c.Helper()
	out, code := c.TryQuorate("rename", from, to, "-n", "demo", "--yes", "--kubeconfig", c.AdminKubeconfig())
	if code != 0 || !strings.Contains(out, want) {
		c.Fatalf("exit code %d, want 0 and %q:\n%s", code, want, out)
	}
	c.Log(out)
}

func TestRename(t *testing.T) {
	c := e2etest.Up(t, e2etest.Suite{
		Options: lab.Options{Name: "rename", Hosts: 2}, Samples: "two-node", Sites: e2etest.Demo,
	}).Begin(t)
	c.Host(a).Run(`mkdir -p "$1"; echo saved >"$1/file"`, settings)
	c.Patch(c.DemoCluster(),
		`[{"op": "add", "path": "/spec/allowedResourceTypes/0/checkpointRoots", "value": ["`+settings+`"]}]`)
	c.Patch(c.Resource("shop-web"), `{"spec": {"checkpoints": [{"path": "`+settings+`"}]}}`)
	c.AwaitResource("shop-web", "the checkpoint is saved", func(r *v1alpha1.Resource) bool {
		return r.Status.Checkpoint != nil && r.Status.Checkpoint.State == v1alpha1.CheckpointSaved
	})
	shop, news := c.Visited(beside.Shop), c.Visited(beside.News)
	addressSince := c.Resource("shop-ip").Status.OnlineSince

	t.Log("an operator may not rename a resource, and nothing stops")
	out, code := c.TryQuorate("rename", "res/shop-disk", "data", "-n", "demo", "--yes")
	if code == 0 || !strings.Contains(out, "cluster-admin") {
		t.Fatalf("exit code %d:\n%s", code, out)
	}
	c.WantSameProcess(shop, c.Visited(beside.Shop))

	t.Log("a resource's rename restarts only what the plan lists")
	rename(c, "res/shop-disk", "data", "Restarts: shop-disk, shop-web\n")
	c.WantSameProcess(news, c.Visited(beside.News))
	if now := c.Resource("shop-ip").Status.OnlineSince; !now.Equal(addressSince) {
		t.Errorf("the address has restarted at %s", now)
	}

	t.Log("a checkpoint follows a resource that is renamed while offline, and then starts on another host")
	c.SetDesiredState("shop", v1alpha1.DesiredOffline)
	c.AwaitGroup("shop", "it is offline", func(g *v1alpha1.ResourceGroup) bool {
		return g.Status.State == v1alpha1.GroupOffline
	})
	rename(c, "res/shop-web", "web", "Nothing restarts.")
	c.Patch(c.Group("shop"),
		`{"metadata": {"annotations": {"quorate.io/move-to": "node-b"}}, "spec": {"desiredState": "Online"}}`)
	c.AwaitOnline("shop", b)
	if got := c.Host(b).Run("cat " + settings + "/file"); got != "saved" {
		t.Errorf("the checkpoint has %q", got)
	}

	t.Log("an operator renames the group, which keeps its node and its data, and still fails over")
	if out, code := c.TryQuorate("rename", "shop", "store", "-n", "demo", "--yes", "--timeout=1m"); code != 0 {
		t.Fatalf("exit code %d:\n%s", code, out)
	}
	store := beside.Shop
	store.Group = "store"
	if visit := c.Visited(store); visit.Host != b || visit.Count <= shop.Count+1 {
		t.Errorf("the visit is %+v, after %+v", visit, shop)
	}
	c.AwaitResource("data", "no message of the old group is left", func(r *v1alpha1.Resource) bool {
		return r.Status.Message == ""
	})
	c.PowerCut(b)
	c.Served(store, b)
}
