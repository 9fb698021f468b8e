package storage

import (
	"context"
	"fmt"
	"os"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

const (
	// shopDisk is the number of the shop's disk in the lab's array.
	shopDisk = 1
	// pauseTimeout is the shortest storagePauseTimeout that the documentation recommends.
	pauseTimeout = "15s"
)

var (
	bed  *beside.Bed
	must = beside.Must
	shop = beside.Shop
)

func TestMain(m *testing.M) {
	os.Exit(beside.Main(m, lab.Options{Name: "storage", Hosts: 3}, "../../../../config/samples/demo", func(ctx context.Context, b *beside.Bed) error {
		bed = b
		return b.Home(ctx, shop, beside.News)
	}))
}

func patch(t *testing.T, ctx context.Context, resource, spec string) {
	t.Helper()
	r, err := bed.Cluster.Resource(ctx, resource)
	must(t, err)
	must(t, bed.Cluster.Patch(ctx, r, client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"spec":%s}`, spec))))
	awaitResource(t, ctx, resource, "has the new spec", func(now *v1alpha1.Resource) bool { return now.Status.ObservedGeneration >= r.Generation })
}

func awaitResource(t *testing.T, ctx context.Context, name, what string, ok func(*v1alpha1.Resource) bool) {
	t.Helper()
	must(t, observe.Wait(ctx, beside.Recovery, name+" "+what, func(ctx context.Context) (bool, string, error) {
		r, err := bed.Cluster.Resource(ctx, name)
		if err != nil {
			return false, "", err
		}
		return ok(r), fmt.Sprintf("%+v", r.Status), nil
	}))
}

// begin gives the shop a short pause timeout, and a health check that writes to its disk. It returns a first visit.
func begin(t *testing.T) (context.Context, beside.Visit) {
	t.Helper()
	ctx := bed.Begin(t, shop)
	must(t, bed.Home(ctx, shop))
	patch(t, ctx, "shop-disk", `{"storagePauseTimeout":"`+pauseTimeout+`"}`)
	patch(t, ctx, "shop-web", `{"isAliveInterval":"1s","genericApplication":{"health":{"isAlive":{"http":{"path":"/"}}}}}`)
	beside.Audit(t, bed.Lab)
	return ctx, bed.Visited(t, ctx, shop)
}

// awaitVisible waits until the hosts report the shop's disk as visible, or as hidden.
func awaitVisible(t *testing.T, ctx context.Context, visible bool, hosts ...string) {
	t.Helper()
	for _, host := range hosts {
		must(t, observe.Wait(ctx, beside.Recovery, fmt.Sprintf("%s reports visible=%t", host, visible), func(ctx context.Context) (bool, string, error) {
			n, err := bed.Cluster.Node(ctx, host)
			if err != nil {
				return false, "", err
			}
			for _, d := range n.Status.Agent.Disks {
				if d.Device == "/array/disk-1.img" {
					return d.Visible == visible, d.Message, nil
				}
			}
			return false, "the disk is not reported", nil
		}))
	}
}

// TestArrayPause is O27, and then O28 without a node that could take the group: the array stays silent past the timeout, and the
// same process serves afterwards.
func TestArrayPause(t *testing.T) {
	ctx, before := begin(t)
	group, err := bed.Cluster.Group(ctx, shop.Group)
	must(t, err)
	for _, host := range bed.Hosts {
		must(t, bed.DiskHang(ctx, host, 0))
	}
	awaitResource(t, ctx, "shop-disk", "stays online past the timeout", func(r *v1alpha1.Resource) bool {
		return r.Status.State == v1alpha1.ResourceOnline && r.Status.Reason == string(model.PreconditionStorage)
	})
	must(t, bed.Cluster.WaitGroup(ctx, beside.Recovery, shop.Group, "waits for its storage", func(g *v1alpha1.ResourceGroup) bool {
		ready := meta.FindStatusCondition(g.Status.Conditions, v1alpha1.ConditionReady)
		return ready != nil && ready.Reason == string(model.PreconditionStorage)
	}))
	awaitVisible(t, ctx, false, bed.Hosts...)

	// The owner is the last to get its paths back, by more than the interval of the other hosts' disk checks.
	for _, host := range bed.Hosts[1:] {
		must(t, bed.DiskHeal(ctx, host, 0))
	}
	time.Sleep(6 * time.Second)
	must(t, bed.DiskHeal(ctx, shop.Home, 0))
	awaitVisible(t, ctx, true, bed.Hosts...)

	if after := bed.Visited(t, ctx, shop); after.Host != before.Host || after.PID != before.PID || after.Count <= before.Count {
		t.Errorf("before the pause %+v, after it %+v", before, after)
	}
	must(t, bed.Cluster.WaitGroup(ctx, beside.Recovery, shop.Group, "is ready", func(g *v1alpha1.ResourceGroup) bool {
		if g.Status.Assignment.Epoch != group.Status.Assignment.Epoch {
			t.Fatalf("the group was assigned again: %+v", g.Status.Assignment)
		}
		return meta.IsStatusConditionTrue(g.Status.Conditions, v1alpha1.ConditionReady)
	}))
}

// TestOwnerHangsForEver is O28 where nothing can end the I/O: the owner's process and its unmount hang in the kernel. Another
// host serves, with every visit that was answered, while the owner's path is still silent.
func TestOwnerHangsForEver(t *testing.T) {
	ctx, before := begin(t)
	must(t, bed.DiskHang(ctx, shop.Home, shopDisk))
	must(t, bed.Cluster.WaitGroup(ctx, 2*beside.Recovery, shop.Group, "is online on another node", func(g *v1alpha1.ResourceGroup) bool {
		return g.Status.State == v1alpha1.GroupOnline && g.Status.Owner != shop.Home
	}))
	if after := bed.Served(t, ctx, shop, shop.Home); after.Count <= before.Count {
		t.Errorf("visits were lost: %+v, then %+v", before, after)
	}
	must(t, bed.Cluster.WaitNodes(ctx, beside.Recovery, v1alpha1.NodeUp, bed.Hosts...))
	bed.NothingOn(t, ctx, shop.Home, shop)
}
