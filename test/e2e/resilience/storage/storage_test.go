package storage

import (
	"fmt"
	"os"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/timing"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

const (
	// shopDisk is the number of the shop's disk in the lab's array.
	shopDisk = 1
	// pauseTimeout is the shortest storagePauseTimeout that the documentation recommends.
	pauseTimeout = "15s"
)

var shop = beside.Shop

var bed = &e2etest.Suite{Options: lab.Options{Name: "storage"}, Sites: []beside.Site{shop}}

func TestMain(m *testing.M) { os.Exit(bed.Main(m)) }

func patch(c *e2etest.Test, resource, spec string) {
	c.Helper()
	r := c.Resource(resource)
	c.Patch(r, fmt.Sprintf(`{"spec":%s}`, spec))
	c.AwaitResource(resource, "has the new spec", func(now *v1alpha1.Resource) bool { return now.Status.ObservedGeneration >= r.Generation })
}

// tuneShop gives the shop a short pause timeout, and a health check that writes to its disk. It returns a first visit.
func tuneShop(c *e2etest.Test) beside.Visit {
	c.Helper()
	patch(c, "shop-disk", `{"storagePauseTimeout":"`+pauseTimeout+`"}`)
	patch(c, "shop-web", `{"isAliveInterval":"1s","genericApplication":{"health":{"isAlive":{"http":{"path":"/"}}}}}`)
	return c.Visited(shop)
}

// awaitVisible waits until the hosts report the shop's disk as visible, or as hidden.
func awaitVisible(c *e2etest.Test, visible bool, hosts ...string) {
	c.Helper()
	for _, host := range hosts {
		c.AwaitNode(host, fmt.Sprintf("%s reports visible=%t", host, visible), func(n *v1alpha1.Node) bool {
			for _, d := range n.Status.Agent.Disks {
				if d.Device == "/array/disk-1.img" {
					return d.Visible == visible
				}
			}
			return false
		})
	}
}

// TestArrayPause is O27, and then O28 without a node that could take the group: the array stays silent past the timeout, and the
// same process serves afterwards.
func TestArrayPause(t *testing.T) {
	c := bed.Begin(t)
	before := tuneShop(c)
	group := c.Group(shop.Group)
	for _, host := range c.Hosts {
		c.Must(c.DiskHang(c.Ctx, host, 0))
	}
	c.AwaitResource("shop-disk", "stays online past the timeout", func(r *v1alpha1.Resource) bool {
		return r.Status.State == v1alpha1.ResourceOnline && r.Status.Reason == string(model.PreconditionStorage)
	})
	c.AwaitGroup(shop.Group, "waits for its storage", func(g *v1alpha1.ResourceGroup) bool {
		ready := meta.FindStatusCondition(g.Status.Conditions, v1alpha1.ConditionReady)
		return ready != nil && ready.Reason == string(model.PreconditionStorage)
	})
	awaitVisible(c, false, c.Hosts...)

	// The owner is the last to get its paths back, by more than the interval of the other hosts' disk checks.
	// The full allowance would use up pauseTimeout.
	for _, host := range c.Hosts[1:] {
		c.Must(c.DiskHeal(c.Ctx, host, 0))
	}
	time.Sleep(timing.InventoryInterval + time.Second)
	c.Must(c.DiskHeal(c.Ctx, shop.Home, 0))
	awaitVisible(c, true, c.Hosts...)

	if after := c.Visited(shop); after.Host != before.Host || after.PID != before.PID || after.Count <= before.Count {
		t.Errorf("before the pause %+v, after it %+v", before, after)
	}
	c.AwaitGroup(shop.Group, "is ready", func(g *v1alpha1.ResourceGroup) bool {
		if g.Status.Assignment.Epoch != group.Status.Assignment.Epoch {
			t.Fatalf("the group was assigned again: %+v", g.Status.Assignment)
		}
		return meta.IsStatusConditionTrue(g.Status.Conditions, v1alpha1.ConditionReady)
	})
}

// TestOwnerHangsForEver is O28 where nothing can end the I/O: the owner's process and its unmount hang in the kernel. Another
// host serves, with every visit that was answered, while the owner's path is still silent.
func TestOwnerHangsForEver(t *testing.T) {
	c := bed.Begin(t)
	before := tuneShop(c)
	c.Must(c.DiskHang(c.Ctx, shop.Home, shopDisk))
	c.Within(2*beside.Recovery).AwaitGroup(shop.Group, "is online on another node", func(g *v1alpha1.ResourceGroup) bool {
		return g.Status.State == v1alpha1.GroupOnline && g.Status.Owner != shop.Home
	})
	if after := c.Served(shop, shop.Home); after.Count <= before.Count {
		t.Errorf("visits were lost: %+v, then %+v", before, after)
	}
	c.AwaitUp(c.Hosts...)
	c.NothingOn(t, c.Ctx, shop.Home, shop)
}
