package promotion

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/backup"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/snapshot"
)

func metaOf(id resourcetype.Identity) metav1.ObjectMeta {
	return metav1.ObjectMeta{UID: types.UID(id.UID), Namespace: id.Namespace, Name: id.Name, Generation: 1}
}

// objects returns the cluster with an accepted database, after the edits.
func objects(edits ...func(*snapshot.Objects)) *snapshot.Objects {
	o := &snapshot.Objects{
		Cluster:   &v1alpha1.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "prod"}},
		Groups:    []*v1alpha1.ResourceGroup{{ObjectMeta: metaOf(group), Spec: v1alpha1.ResourceGroupSpec{ClusterName: "prod"}}},
		Resources: []*v1alpha1.Resource{{ObjectMeta: metaOf(database), Spec: v1alpha1.ResourceSpec{GroupName: group.Name, Type: v1alpha1.TypePostgreSQL}}},
	}
	o.Resources[0].Spec.PostgreSQL = &v1alpha1.PostgreSQL{DataDirectory: "/srv/db"}
	o.Cluster.Spec.AllowedResourceTypes = []v1alpha1.AllowedResourceTypes{{Namespaces: []string{"*"}, Types: []string{"*"}, MountRoots: []string{"/srv"}}}
	o.Resources[0].Status.Conditions = []metav1.Condition{{Type: v1alpha1.ConditionAccepted, Status: metav1.ConditionTrue, ObservedGeneration: 1}}
	for _, name := range []string{"a", "b"} {
		o.Nodes = append(o.Nodes, &v1alpha1.Node{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: v1alpha1.NodeSpec{ClusterName: "prod"}})
	}
	for _, edit := range edits {
		edit(o)
	}
	return o
}

// server is an API server with at most one group and one resource.
type server struct{ *snapshot.Objects }

func (s server) Get(_ context.Context, key kube.Key, into kube.Object) error {
	if c, wanted := into.(*v1alpha1.Cluster); wanted && s.Cluster != nil {
		*c = *s.Cluster
		return nil
	}
	if r, wanted := into.(*v1alpha1.Resource); wanted && len(s.Resources) > 0 {
		*r = *s.Resources[0]
		return nil
	}
	if g, wanted := into.(*v1alpha1.ResourceGroup); wanted && len(s.Groups) > 0 {
		*g = *s.Groups[0]
		return nil
	}
	return apierrors.NewNotFound(schema.GroupResource{}, key.Name)
}

// show gives all agents a cache and an API server.
func (b *bed) show(cached, stored *snapshot.Objects) {
	for _, n := range b.nodes {
		b.locked(func() { n.objects = apicache.NewCopyReader(cached, server{stored}) })
		n.service.ObjectChanged(nil)
	}
	time.Sleep(3 * time.Second)
}

func (b *bed) edit(edits ...func(*snapshot.Objects)) { b.show(objects(edits...), objects(edits...)) }

func noResource(o *snapshot.Objects) { o.Resources = nil }
func noGroup(o *snapshot.Objects)    { o.Groups = nil }

func TestUnexaminedResourceStopsNoReplica(t *testing.T) {
	inBed(t, func(b *bed, first, second *node) {
		b.must(first.promote(b.t.Context()))
		b.edit(func(o *snapshot.Objects) {
			o.Resources = append(o.Resources, &v1alpha1.Resource{
				ObjectMeta: metav1.ObjectMeta{Namespace: group.Namespace, Name: "app", Generation: 1},
				Spec:       v1alpha1.ResourceSpec{GroupName: group.Name, PossibleOwners: []string{"a", "typo"}},
			})
		})
		second.want(v1alpha1.RoleReplica, true)
	})
}

func TestReplicaKnowsAPrimaryThatIsNoPossibleOwner(t *testing.T) {
	inBed(t, func(b *bed, first, second *node) {
		b.must(first.promote(b.t.Context()))
		b.edit(func(o *snapshot.Objects) { o.Resources[0].Spec.PossibleOwners = []string{"b"} })
		first.want(v1alpha1.RolePrimary, true)
		b.locked(func() {
			if g := second.goal; !slices.ContainsFunc(g.Peers, func(p resourcetype.Peer) bool { return p.Name == g.Primary && p.Address.IsValid() }) {
				b.t.Errorf("the peers %+v lack the primary %q", g.Peers, g.Primary)
			}
		})
	})
}

func TestOnlyTheAPIServerProvesADeletion(t *testing.T) {
	for name, remove := range map[string]func(*snapshot.Objects){"resource": noResource, "group": noGroup} {
		t.Run(name, func(t *testing.T) {
			inBed(t, func(b *bed, first, second *node) {
				b.must(first.promote(b.t.Context()))
				b.show(objects(remove), objects())
				second.want(v1alpha1.RoleReplica, true)
				b.show(objects(remove), &snapshot.Objects{}) // etcd was lost
				second.want(v1alpha1.RoleReplica, true)
				b.edit(remove)
				b.locked(func() {
					if second.role != v1alpha1.RoleStopped {
						b.t.Errorf("the instance is %s after the deletion", second.role)
					}
				})
			})
		})
	}
}

func TestRecordLastsAsLongAsItsResource(t *testing.T) {
	inBed(t, func(b *bed, first, second *node) {
		b.must(first.promote(b.t.Context()))
		b.must(first.service.Demote(b.t.Context(), first.instance()))
		record := filepath.Join(second.dir, "state", DirName, database.UID, recordName)
		b.edit(noGroup)
		time.Sleep(retention + time.Minute)
		if _, err := os.Stat(record); err != nil {
			b.t.Fatalf("the resource has lost its record with its group: %v", err)
		}
		b.edit(noResource)
		time.Sleep(retention + time.Minute)
		if _, err := os.Stat(record); err == nil || second.service.InUse() {
			b.t.Error("the deleted resource has left its record or its worker")
		}
	})
}

func TestRecreatedGroupLeavesTheDemotionToTheMonitor(t *testing.T) {
	inBed(t, func(b *bed, first, _ *node) {
		b.must(first.promote(b.t.Context()))
		b.edit(func(o *snapshot.Objects) { o.Groups[0].UID = "uid-new" })
		first.want(v1alpha1.RolePrimary, true)
	})
}

func TestOtherGroupsCauseNoWork(t *testing.T) {
	reader := apicache.NewCopyReader(objects(), nil)
	s := New(Config{Cluster: "prod", Objects: func() (*apicache.Reader, bool) { return reader, true }})
	s.sync(t.Context())
	for name, matters := range map[string]bool{"other": false, group.Name: true} {
		meta := metav1.ObjectMeta{Namespace: group.Namespace, Name: name}
		for _, obj := range []kube.Object{&v1alpha1.ResourceGroup{ObjectMeta: meta}, &v1alpha1.Resource{ObjectMeta: meta, Spec: v1alpha1.ResourceSpec{GroupName: name}}} {
			s.wake = make(chan struct{}, 1)
			if s.ObjectChanged(obj); len(s.wake) > 0 != matters {
				t.Errorf("a change of %T %s wakes the service: %v", obj, name, !matters)
			}
		}
	}
}

func TestRestoredDatabaseHasExisted(t *testing.T) {
	o := objects()
	o.Resources[0].Annotations = map[string]string{backup.HeldDataAnnotation: "true"}

	d, err := desiredOf(apicache.NewCopyReader(o, server{o}), o.Resources[0], o.Groups[0], "a")

	if err != nil || !d.Config.Existed {
		t.Errorf("got %v and %+v", err, d)
	}
}
