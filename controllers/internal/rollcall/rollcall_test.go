package rollcall

import (
	"reflect"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/snapshot"
)

const token = "token"

// cluster has the nodes a, b and c in view 5, which a has published, and the group shop on b at epoch 3.
type cluster struct{ *snapshot.Objects }

func newCluster() cluster {
	c := cluster{&snapshot.Objects{Cluster: &v1alpha1.Cluster{}}}
	for i, name := range []string{"a", "b", "c"} {
		c.Nodes = append(c.Nodes, &v1alpha1.Node{
			ObjectMeta: metav1.ObjectMeta{Name: name, UID: types.UID(name), ResourceVersion: "10"},
			Status: v1alpha1.NodeStatus{
				ID: int32(i + 1), Generation: 1, Joins: 1, Agent: &v1alpha1.AgentStatus{FunctionalLevel: 2, Generation: 1, RollCall: "earlier/5"},
			},
		})
	}
	c.addGroup("shop").Status.Assignment = &v1alpha1.Assignment{Node: "b", Generation: 1, Epoch: 3}
	c.publish(5, 1, 2, 3)
	c.Cluster.Status.Membership = &v1alpha1.Membership{ViewID: v1alpha1.ViewID{Number: 5}}
	return c
}

func (c cluster) addGroup(name string) *v1alpha1.ResourceGroup {
	g := &v1alpha1.ResourceGroup{ObjectMeta: metav1.ObjectMeta{Name: name, UID: types.UID(name), ResourceVersion: "10"}}
	c.Groups = append(c.Groups, g)
	c.Sort()
	return g
}

func (c cluster) publish(number int64, members ...int32) {
	view := &v1alpha1.AgentView{ID: v1alpha1.ViewID{Number: number}, Quorate: true}
	for _, id := range members {
		view.Members = append(view.Members, v1alpha1.AgentViewMember{ID: id, Generation: 1})
	}
	c.agent("a").View = view
}

func (c cluster) agent(name string) *v1alpha1.AgentStatus { return c.Node(name).Status.Agent }

func (c cluster) answer(view uint64, names ...string) {
	for _, name := range names {
		c.agent(name).RollCall = snapshot.AnswerRollCall(token, view)
	}
}

func TestDoubts(t *testing.T) {
	lostB := []model.Member{{ID: 2, Generation: 1}}
	for name, tc := range map[string]struct {
		change func(cluster)
		want   *model.Doubt
	}{
		"answers to an earlier call":         {func(cluster) {}, &model.Doubt{Awaited: "the agents"}},
		"the published view is out of date":  {func(c cluster) { c.answer(6, "a", "b", "c") }, &model.Doubt{Awaited: "the agents"}},
		"the owner confirms":                 {func(c cluster) { c.answer(5, "b") }, nil},
		"the owner is silent":                {func(c cluster) { c.answer(5, "a") }, &model.Doubt{Awaited: "b, c"}},
		"the owner has rebooted":             {func(c cluster) { c.answer(5, "a", "b"); c.agent("b").Generation = 2 }, &model.Doubt{Awaited: "c"}},
		"the owner is lost":                  {func(c cluster) { c.publish(6, 1, 3); c.answer(6, "a", "c") }, &model.Doubt{Absent: lostB}},
		"the owner was lost before the call": {func(c cluster) { c.publish(5, 1, 3); c.answer(5, "a", "c") }, nil},
		"an agent of the first release":      {func(c cluster) { c.answer(5, "a", "c"); c.agent("b").FunctionalLevel = 1 }, nil},
		"a member joined after the backup":   {func(c cluster) { c.publish(6, 1, 3, 4); c.answer(6, "a", "c") }, &model.Doubt{Awaited: "the member with id 4 (it has no Node)", Absent: lostB}},
		"the owner has released a late epoch": {func(c cluster) {
			c.answer(5, "a", "b")
			c.agent("b").Groups = []v1alpha1.AgentGroup{{UID: "shop", Released: 4}}
		}, &model.Doubt{Awaited: "c"}},
		"a member runs a namesake": {func(c cluster) {
			c.answer(5, "a", "c")
			c.agent("c").Groups = []v1alpha1.AgentGroup{{UID: "erased", Name: "shop", Epoch: 1}}
		}, &model.Doubt{Awaited: "b, c"}},
	} {
		c := newCluster()
		call := New(token, c.Objects)
		tc.change(c)
		if got := call.Doubts(c.Objects)["shop"]; !reflect.DeepEqual(got, tc.want) {
			t.Errorf("%s: got %+v, want %+v", name, got, tc.want)
		}
	}
}

func TestLostNodeMattersOnlyToInheritedGroups(t *testing.T) {
	c := newCluster()
	call := New(token, c.Objects)
	c.addGroup("news")
	c.publish(6, 1, 3)
	c.answer(6, "a", "c")
	if doubts := call.Doubts(c.Objects); doubts["news"] != nil || doubts["shop"] == nil {
		t.Errorf("got %+v, want a doubt about shop alone", doubts)
	}
	c.publish(7, 1, 2, 3)
	if doubts := call.Doubts(c.Objects); doubts != nil {
		t.Errorf("after the node has rejoined: %+v", doubts)
	}
}

func TestRolledBack(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(cluster)
		want   bool
	}{
		"a newer Node":                {func(c cluster) { c.Nodes[0].ResourceVersion = "11" }, false},
		"an older Node":               {func(c cluster) { c.Nodes[0].ResourceVersion = "9" }, true},
		"a Node that was made again":  {func(c cluster) { c.Nodes[0].ResourceVersion, c.Nodes[0].UID = "9", "other" }, false},
		"an older epoch, written new": {func(c cluster) { c.Groups[0].ResourceVersion, c.Groups[0].Status.Assignment.Epoch = "99", 2 }, true},
	} {
		c, h := newCluster(), History{}
		first := h.RolledBack(c.Objects)
		tc.change(c)
		if second, third := h.RolledBack(c.Objects), h.RolledBack(c.Objects); first || second != tc.want || third {
			t.Errorf("%s: got %t, %t, %t; want false, %t, false", name, first, second, third, tc.want)
		}
	}
}
