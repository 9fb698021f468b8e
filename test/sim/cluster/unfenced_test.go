package cluster

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/localapi"
)

var (
	waitingGroup   = ref{"ResourceGroup", "g0"}
	waitingProcess = ref{"Resource", "g0-app"}
	hungNode       = ref{"Node", "n3"}
)

// hangUnfenced freezes n3, the owner of g0, while its fence device does not answer. g1 runs on n1.
func (s *stage) hangUnfenced(first func()) {
	s.hangUnnoticed(first)
	s.pass(4 * time.Second)
}

// hangUnnoticed returns before the other hosts have detected the loss.
func (s *stage) hangUnnoticed(first func()) {
	s.opts.Fencing = true
	s.requireFencing()
	s.pass(time.Second)
	for _, n := range s.nodes {
		n.agent.startFencer(context.Background())
	}
	s.pass(3 * time.Second)
	move(s.Cluster, Fault{Node: 1, Other: 1, At: s.Now()})
	s.await("g1 on n1", func() bool { return s.n(1).runs("g1-app") != nil })
	s.pass(2 * time.Second)
	first()
	s.deviceSilentUntil = forGood
	s.n(3).freeze()
}

// applyProcess creates the waiting process in a group, and returns its name.
func (s *stage) applyProcess(group, name string) string {
	return s.makeResource(group, name, v1alpha1.TypeGenericApplication, v1alpha1.ResourceParameters{
		GenericApplication: &v1alpha1.GenericApplication{Command: []string{"/bin/app"}},
	})
}

func (s *stage) reapplyGroup() string {
	s.specs["g0"].DesiredState = v1alpha1.DesiredOnline
	s.remake(waitingGroup)
	return waitingProcess.name
}

func (s *stage) eraseAndReapply() string {
	s.api.remove(waitingGroup)
	s.api.remove(waitingProcess)
	s.reapplyGroup()
	return s.applyProcess("g0", "app")
}

func (s *stage) runsBesideHung(process string) bool {
	for _, n := range s.nodes {
		if n != s.n(3) && n.runs(process) != nil {
			return true
		}
	}
	return false
}

// callConfirm builds the request of a fencer's Confirm, whose type is internal to the agent.
func callConfirm[R ~struct {
	Node       string `json:"node"`
	Generation uint64 `json:"generation,omitempty"`
	Reason     string `json:"reason"`
}](confirm func(context.Context, localapi.Caller, *R) (*v1alpha1.AgentConfirmation, error)) error {
	_, err := confirm(context.Background(), localapi.Caller{}, &R{Node: hungNode.name, Reason: "unplugged"})
	return err
}

// requireWaitUntilOff checks that the process starts after n3 is off, and not before.
func (s *stage) requireWaitUntilOff(process string) {
	s.pass(18 * time.Second)
	s.require(!s.runsBesideHung(process), "O66", process+" runs, and n3 was neither fenced nor confirmed off")

	bystander := s.n(1).runs("g1-app")
	s.require(bystander != nil, "O66", "an unrelated process has stopped")
	s.n(1).exited(bystander)
	s.await("a restart of the unrelated process", func() bool { return s.runsBesideHung("g1-app") })

	if node, _ := s.api.objects[hungNode].(*v1alpha1.Node); node != nil && len(node.Spec.Fencing) > 0 {
		s.deviceSilentUntil = 0
	} else {
		powerOut(s.Cluster, Fault{Node: 3, For: forGood})
		s.must(callConfirm(s.n(1).agent.fencer.Confirm))
	}
	for end := s.Now() + 2*time.Minute; !s.runsBesideHung(process); s.pass(time.Second) {
		s.require(s.Now() < end, "O66", process+" does not start after the fencing")
	}
}

// Each edit returns the name under which the waiting process could now start.
var editsDuringFencing = map[string]func(*stage) string{
	"group deleted and applied again": func(s *stage) string {
		s.api.deleteObject(waitingGroup)
		return s.reapplyGroup()
	},
	"namespace and Node deleted": func(s *stage) string {
		for _, r := range []ref{waitingGroup, waitingProcess, hungNode} {
			s.api.deleteObject(r)
		}
		s.pass(15 * time.Second)
		s.require(s.api.objects[hungNode] != nil, "O66", "the Node has gone with its fence device")
		s.reapplyGroup()
		return s.applyProcess("g0", "app")
	},
	"finalizers removed": (*stage).eraseAndReapply,
	"Node's finalizer removed": func(s *stage) string {
		s.api.remove(hungNode)
		return waitingProcess.name
	},
	"copied to a new group": func(s *stage) string {
		s.addGroup(2, v1alpha1.ResourceGroupSpec{}, groupShape{}, true, nil)
		return "g2-app"
	},
	"renamed into a running group": func(s *stage) string {
		s.api.deleteObject(waitingProcess)
		return s.applyProcess("g1", "renamed")
	},
	"moved out of an erased group": func(s *stage) string {
		change(s.api, waitingProcess, func(r *v1alpha1.Resource) { r.Spec.GroupName = "g1"; r.Generation++ })
		s.pass(time.Second)
		s.api.remove(waitingGroup)
		return waitingProcess.name
	},
	"made to depend on an address": func(s *stage) string {
		change(s.api, waitingProcess, func(r *v1alpha1.Resource) {
			r.Spec.DependsOn = []v1alpha1.Dependency{{Name: "g0-ip"}}
			r.Generation++
		})
		return waitingProcess.name
	},
	"requirement dropped": func(s *stage) string {
		change(s.api, clusterRef, func(o *v1alpha1.Cluster) { o.Spec.RequireFencing = false; o.Generation++ })
		change(s.api, hungNode, func(n *v1alpha1.Node) { n.Spec.Fencing = nil; n.Generation++ })
		return s.eraseAndReapply()
	},
	"all erased and the hosts rebooted": func(s *stage) string {
		s.api.remove(hungNode)
		powerOut(s.Cluster, Fault{Node: 1, For: time.Second})
		powerOut(s.Cluster, Fault{Node: 2, For: time.Second})
		change(s.api, clusterRef, func(o *v1alpha1.Cluster) { o.Spec.RequireFencing = false; o.Generation++ })
		change(s.api, ref{"Resource", "g1-app"}, func(r *v1alpha1.Resource) {
			r.Spec.PossibleOwners = []string{"n1"}
			r.Generation++
		})
		return s.eraseAndReapply()
	},
}

func TestNoEditEndsTheWaitForFencing(t *testing.T) {
	for name, edit := range editsDuringFencing {
		for _, autonomy := range []bool{false, true} {
			layout := Layout{nodes: 3, autonomy: autonomy, groups: []groupShape{{address: true}, {}}}
			playOnce(t, fmt.Sprint(name, "/autonomy=", autonomy), layout, func(s *stage) {
				s.hangUnfenced(func() {})
				s.require(s.runsBesideHung("g0-ip"), "O13", "the guarded address has not failed over")
				s.requireWaitUntilOff(edit(s))
			})
		}
	}
}

func TestNoEditBeforeDetectionAvoidsTheWait(t *testing.T) {
	for _, name := range []string{
		"group deleted and applied again", "namespace and Node deleted", "finalizers removed",
		"moved out of an erased group", "made to depend on an address", "Node's finalizer removed",
	} {
		for _, autonomy := range []bool{false, true} {
			layout := Layout{nodes: 3, autonomy: autonomy, groups: []groupShape{{address: true}, {}}}
			playOnce(t, fmt.Sprint(name, "/autonomy=", autonomy), layout, func(s *stage) {
				s.hangUnnoticed(func() {})
				s.requireWaitUntilOff(editsDuringFencing[name](s))
			})
		}
	}
}

// The preferred host is off during the loss and the edits, so it must learn of the wait from the others.
func TestReturningHostLearnsOfUnfencedHost(t *testing.T) {
	playOnce(t, "all erased", Layout{nodes: 4, groups: []groupShape{{}, {}}}, func(s *stage) {
		s.moveTo(s.n(3))
		s.hangUnfenced(func() {
			powerOut(s.Cluster, Fault{Node: 4, For: forGood})
			s.pass(4 * time.Second)
		})
		s.api.remove(hungNode)
		process := s.eraseAndReapply()
		s.powerOn(s.n(4))
		s.pass(5 * time.Second)
		s.requestMove(s.n(4))
		s.awaitAssigned(s.n(4))
		s.requireWaitUntilOff(process)
	})
}

func TestLostHostWithProtectedGroupsBlocksNothing(t *testing.T) {
	layout := Layout{nodes: 3, groups: []groupShape{{disks: 1, address: true, uses: true}, {}}}
	playOnce(t, "disk and address", layout, func(s *stage) {
		s.hangUnfenced(func() {})
		s.require(s.runsBesideHung("g0-app"), "O13", "the protected group has not failed over")
		s.api.deleteObject(waitingGroup)
		s.pass(3 * time.Second)
		process := s.applyProcess("g1", "new")
		s.await("the new process", func() bool { return s.runsBesideHung(process) })
	})
}

func TestNoEditShortensTheWaitForAWatchdog(t *testing.T) {
	playOnce(t, "finalizers removed", Layout{nodes: 3, groups: []groupShape{{}, {}}}, func(s *stage) {
		s.hangUnfenced(func() {
			s.watchdogTimeout = 20 * time.Second
			s.n(3).watchdog = true
			s.n(3).agent.State.HostChanged()
			s.pass(2 * time.Second)
		})
		process := s.eraseAndReapply()
		s.pass(15 * time.Second)
		s.require(!s.runsBesideHung(process), "O66", "the process runs before the watchdog's timeout")
		powerOut(s.Cluster, Fault{Node: 3, For: forGood})
		s.await("the process", func() bool { return s.runsBesideHung(process) })
	})
}
