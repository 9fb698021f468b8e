package installed

import (
	"context"
	"fmt"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab/install"
	"github.com/quorate/quorate/test/lab/protocol"
)

// budget is how long an installation on three hosts may take, from an API server that is ready to groups that are online; bound is the same on a
// machine that has more to do.
const (
	budget = 30 * time.Second
	bound  = 3 * time.Minute
)

// TestInstallation: kubelets join, the chart is installed, agents form a cluster, and groups serve their clients.
func TestInstallation(t *testing.T) {
	c := bed.Begin(t)
	t.Logf("installed in %s", installation.Round(100*time.Millisecond))
	if installation > bound || installation > budget && !beside.Busy() {
		t.Errorf("the installation took %s, want at most %s", installation, budget)
	}
	for _, s := range []beside.Site{beside.Shop, beside.News} {
		if v := c.Visited(s); v.Host != s.Home {
			t.Errorf("%s is served by %s, want %s", s.Group, v.Host, s.Home)
		}
	}
	all, err := pods(c.Ctx, agents)
	c.Must(err)
	for i := range all {
		if restarts := all[i].Status.ContainerStatuses[0].RestartCount; restarts != 0 {
			t.Errorf("the agent of %s was started again %d times", all[i].Spec.NodeName, restarts)
		}
	}
}

// TestRollingUpdate: every agent is replaced, one host after the other, and no client notices.
func TestRollingUpdate(t *testing.T) {
	c := bed.Begin(t)
	before, err := pods(c.Ctx, agents)
	c.Must(err)
	served := visits(c)
	shop, news := c.Watch(beside.Shop), c.Watch(beside.News)
	var set appsv1.DaemonSet
	c.Must(admin.Get(c.Ctx, client.ObjectKey{Namespace: protocol.Namespace, Name: agents}, &set))
	was := set.DeepCopy()
	set.Spec.Template.Annotations = map[string]string{"quorate.test/restarted": time.Now().String()}
	c.Must(admin.Patch(c.Ctx, &set, client.MergeFrom(was)))
	c.Await("all agents are new", func(ctx context.Context) (bool, string, error) {
		err := admin.Get(ctx, client.ObjectKeyFromObject(&set), &set)
		s := set.Status
		return s.ObservedGeneration == set.Generation && int(s.UpdatedNumberScheduled) == len(c.Hosts) && int(s.NumberReady) == len(c.Hosts),
			fmt.Sprintf("%+v", s), err
	})
	podsReady(c, agents, len(c.Hosts))
	after, err := pods(c.Ctx, agents)
	c.Must(err)
	for _, old := range before {
		for _, new := range after {
			if old.UID == new.UID {
				t.Errorf("the agent of %s is the old one", old.Spec.NodeName)
			}
		}
	}
	c.AwaitUp(c.Hosts...)
	beside.Quiet(t, shop)
	beside.Quiet(t, news)
	served.unchanged(c)
}

// answers are who has answered for each site.
type answers map[beside.Site]beside.Visit

func visits(c *e2etest.Test) answers {
	c.Helper()
	a := answers{}
	for _, s := range []beside.Site{beside.Shop, beside.News} {
		a[s] = c.Visited(s)
	}
	return a
}

// unchanged wants that the same processes answer still.
func (a answers) unchanged(c *e2etest.Test) {
	c.Helper()
	for s, was := range a {
		c.WantSameProcess(was, c.Visited(s))
	}
}

// TestRemovedAndInstalledAgain: helm uninstall takes the managers, stops nothing that runs and deletes no object, so that none hangs at a finalizer
// of managers that are gone. The next installation goes on with all of it.
func TestRemovedAndInstalledAgain(t *testing.T) {
	c := bed.Begin(t)
	served := visits(c)
	shop, news := c.Watch(beside.Shop), c.Watch(beside.News)
	c.Helm("uninstall", install.Release, "--wait")
	podsReady(c, managers, 0)
	var crds unstructured.UnstructuredList
	crds.SetGroupVersionKind(apiextensionsv1.SchemeGroupVersion.WithKind("CustomResourceDefinitionList"))
	c.Must(admin.List(c.Ctx, &crds))
	if len(crds.Items) != 6 {
		t.Errorf("%d kinds are left, want 6", len(crds.Items))
	}
	nothingHangs(c)
	podsReady(c, agents, len(c.Hosts))
	time.Sleep(10 * time.Second) // many leases
	installChart(c)
	podsReady(c, managers, 2)
	podsReady(c, agents, len(c.Hosts))
	c.AwaitUp(c.Hosts...)
	beside.Quiet(t, shop)
	beside.Quiet(t, news)
	served.unchanged(c)
	// It obeys the new managers.
	c.Move(beside.Shop.Group, "node-c")
}

// nothingHangs wants that all objects are there, and that none is being deleted: managers let go of them, and there are none.
func nothingHangs(c *e2etest.Test) {
	c.Helper()
	for kind, want := range map[string]int{"Cluster": 1, "Node": len(c.Hosts), "QuorumConfig": 1, "ResourceGroup": 2, "Resource": 6} {
		var list unstructured.UnstructuredList
		list.SetGroupVersionKind(v1alpha1.SchemeGroupVersion.WithKind(kind + "List"))
		c.Must(admin.List(c.Ctx, &list)) // the roles of others have gone with the managers
		if len(list.Items) < want {
			c.Errorf("%d objects of kind %s are left, want %d", len(list.Items), kind, want)
		}
		for i := range list.Items {
			if list.Items[i].GetDeletionTimestamp() != nil {
				c.Errorf("%s %s is being deleted", kind, list.Items[i].GetName())
			}
		}
	}
}
