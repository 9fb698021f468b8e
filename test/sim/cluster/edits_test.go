package cluster

import (
	"fmt"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
)

func playOnce(t *testing.T, name string, layout Layout, script func(*stage)) {
	t.Helper()
	t.Run(name, func(t *testing.T) {
		if err := (scenario{layout: layout, script: script}).play(*firstFlag, false); err != nil {
			t.Error(err)
		}
	})
}

// TestRestoreUndoesRegroup restores a snapshot from before a resource changed its group.
func TestRestoreUndoesRegroup(t *testing.T) {
	for _, autonomy := range []bool{true, false} {
		layout := Layout{nodes: 3, autonomy: autonomy, groups: []groupShape{{}, {}}}
		playOnce(t, fmt.Sprint("autonomy=", autonomy), layout, regroupedAndRestored(0))
		playOnce(t, fmt.Sprint("late watch, autonomy=", autonomy), layout, regroupedAndRestored(4*time.Second))
	}
}

func regroupedAndRestored(resourceLag time.Duration) func(*stage) {
	return func(s *stage) {
		s.makeNomad()
		s.moveTo(s.nodes[0])
		s.pass(2 * time.Second)
		s.api.takeBackup()
		regroup(s.Cluster, Fault{Other: 1})
		s.await("the resource on n3", func() bool { return s.nodes[2].runs(nomad) != nil })
		s.pass(2 * time.Second)
		s.n(3).slowStops = resourceLag > 0
		apiCut(s.Cluster, Fault{Node: 3, For: 5 * time.Second})
		restore(s.Cluster, Fault{For: 3 * time.Second})
		s.pass(4500 * time.Millisecond)
		s.n(1).cache.lastOf["Resource"] = s.Now() + resourceLag
		s.await("the resource back on n1", func() bool { return s.nodes[0].runs(nomad) != nil })
		s.pass(2 * time.Second)
	}
}

// TestFailoverAfterUndoneRegroup gives the resource's former group to a node that has missed the report of the holder.
func TestFailoverAfterUndoneRegroup(t *testing.T) {
	t.Run("the manager has the report", failoverAfterUndoneRegroup(0).test)
	t.Run("the manager lacks it too", failoverAfterUndoneRegroup(3*time.Second).test)
}

func failoverAfterUndoneRegroup(managerLag time.Duration) scenario {
	return spreadOut(Layout{nodes: 3, groups: []groupShape{{}, {}, {}}}, func(s *stage) {
		s.makeNomad()
		s.pause(s.n(3))
		s.pass(2 * time.Second)
		s.api.takeBackup()
		regroup(s.Cluster, Fault{Other: 2})
		s.await("the resource on n3", func() bool { return s.n(3).runs(nomad) != nil })
		s.pass(2 * time.Second)
		s.n(3).slowStops = true
		s.inject("powerout", s.n(1))
		apiCut(s.Cluster, Fault{Node: 3, For: 5 * time.Second})
		restore(s.Cluster, Fault{For: 3 * time.Second})
		s.pass(4500 * time.Millisecond)
		s.n(2).cache.lastOf["Resource"] = s.Now() + 4*time.Second
		for _, m := range s.managers {
			m.cache.lastOf["Resource"] = s.Now() + managerLag
		}
		s.await("the resource on n2", func() bool { return s.n(2).runs(nomad) != nil })
	})
}

// TestRestoreDuringRegroup lets the old group release the resource again, at an epoch that its holder cannot overwrite.
func TestRestoreDuringRegroup(t *testing.T) {
	playOnce(t, "late release", Layout{nodes: 3, groups: []groupShape{{}, {}}}, func(s *stage) {
		s.makeNomad()
		s.moveTo(s.n(1))
		s.pass(2 * time.Second)
		s.n(1).slowStops = true
		regroup(s.Cluster, Fault{Other: 1})
		s.awaitOperation(s.n(1))
		s.api.takeBackup()
		s.await("the resource on n3", func() bool { return s.n(3).runs(nomad) != nil })
		s.n(1).slowStops = false
		for _, id := range []int{2, 1} {
			s.moveTo(s.n(id))
			s.pass(2 * time.Second)
		}
		before := s.n(3).runs(nomad)
		apiCut(s.Cluster, Fault{Node: 3, For: 5 * time.Second})
		restore(s.Cluster, Fault{For: 3 * time.Second})
		s.pass(15 * time.Second)
		s.moveTo(s.n(2))
		s.require(s.n(3).runs(nomad) == before, "S8", "the restore has stopped the resource")
	})
}

// TestRestoreDuringFirstOfTwoRegroups restores a move from g0 to g1, after the resource has gone on to g2.
func TestRestoreDuringFirstOfTwoRegroups(t *testing.T) {
	for _, arrives := range []bool{false, true} {
		for _, lagging := range []int{0, 1, 2} {
			name := fmt.Sprint("arrives=", arrives, " lagging=", lagging)
			t.Run(name, regroupedTwiceAndRestored(arrives, lagging).test)
		}
	}
}

// regroupedTwiceAndRestored delays one node's watch of Resources, so that it misses the report of the holder.
func regroupedTwiceAndRestored(arrives bool, lagging int) scenario {
	return spreadOut(Layout{nodes: 3, groups: []groupShape{{}, {}, {}}}, func(s *stage) {
		awaitOn := func(n *node) {
			s.await("the resource on "+n.name, func() bool { return n.runs(nomad) != nil })
			s.pass(time.Second)
		}
		s.makeNomad()
		awaitOn(s.n(1))
		s.n(1).slowStops = true
		regroup(s.Cluster, Fault{Other: 1})
		s.awaitOperation(s.n(1))
		s.pass(200 * time.Millisecond)
		s.api.takeBackup()
		if arrives {
			awaitOn(s.n(2))
		}
		regroup(s.Cluster, Fault{Other: 2})
		awaitOn(s.n(3))
		s.n(3).slowStops = true
		apiCut(s.Cluster, Fault{Node: 3, For: 6 * time.Second})
		restore(s.Cluster, Fault{For: 3 * time.Second})
		s.pass(5 * time.Second)
		if lagging > 0 {
			s.n(lagging).cache.lastOf["Resource"] = s.Now() + 5*time.Second
		}
		s.pass(5 * time.Second)
		awaitOn(s.n(2))
	})
}

// TestCopyFromTheOldAPI boots a host that was off while the objects were rebuilt in a new etcd, whose revisions are lower.
func TestCopyFromTheOldAPI(t *testing.T) {
	for _, rebuilt := range []bool{false, true} {
		playOnce(t, fmt.Sprint("rebuilt=", rebuilt), autonomous(3), func(s *stage) {
			s.api.version += 1_000_000
			s.want(v1alpha1.DesiredOffline)
			s.pass(3 * time.Second)
			powerOut(s.Cluster, Fault{Node: 2, For: lasting})
			s.pass(3 * time.Second)
			if rebuilt {
				managersDie(s.Cluster, Fault{For: time.Second})
				s.api.version -= 1_000_000
				for _, r := range s.api.refs() {
					s.api.put(s.api.objects[r].DeepCopyObject().(client.Object))
				}
			}
			s.want(v1alpha1.DesiredOnline)
			s.awaitOnline(s.nodes[2])
			s.pass(3 * time.Second)
			s.opts.APIOnly = true
			s.api.setDown(true)
			s.pass(3 * time.Second)
			s.powerOn(s.nodes[1])
			s.pass(8 * time.Second)
		})
	}
}

// TestRequiredFencing edits objects while a group waits for the power fencing of a hung host.
func TestRequiredFencing(t *testing.T) {
	for name, edit := range map[string]func(*stage){
		"no edit":      func(*stage) {},
		"Node deleted": func(s *stage) { s.api.deleteObject(ref{"Node", "n3"}) },
	} {
		playOnce(t, name, autonomous(3), func(s *stage) {
			for _, n := range s.nodes[:2] {
				n.watchdog = true
				n.agent.State.HostChanged()
			}
			change(s.api, ref{"Node", "n3"}, func(n *v1alpha1.Node) { n.Spec.Fencing = []v1alpha1.FencingLevel{{Level: 1, Driver: "fence_ipmilan"}} })
			change(s.api, ref{"Cluster", clusterName}, func(o *v1alpha1.Cluster) { o.Spec.RequireFencing = true })
			s.nodes[2].freeze()
			if s.pass(8 * time.Second); s.check.serving("g0") != nil {
				s.Fail("script: the group did not wait")
			}
			edit(s)
			if s.pass(20 * time.Second); s.check.serving("g0") != nil && s.nodes[2].runs("g0-app") != nil {
				s.Fail("O13: g0 runs on %s, and n3 still has it and was neither fenced nor confirmed off", s.check.serving("g0").name)
			}
		})
	}
}

// TestRegroupedTwice moves a resource on before the owner of its second group has reported it.
func TestRegroupedTwice(t *testing.T) {
	scenario{layout: Layout{nodes: 3, groups: []groupShape{{}, {}}}, script: func(s *stage) {
		s.makeNomad()
		s.moveTo(s.nodes[0])
		s.pass(2 * time.Second)
		regroup(s.Cluster, Fault{Other: 1})
		s.nodes[2].writesRefused = true
		s.nodes[2].slowStops = true
		s.await("the resource on n3", func() bool { return s.nodes[2].runs(nomad) != nil })
		regroup(s.Cluster, Fault{})
		s.pass(3 * time.Second)
	}}.test(t)
}

// TestRegroupOfAnOfflineResource changes the group of a resource that its owner starts again without being able to report that.
func TestRegroupOfAnOfflineResource(t *testing.T) {
	scenario{layout: Layout{nodes: 3, groups: []groupShape{{}, {}}}, script: func(s *stage) {
		want := func(state v1alpha1.DesiredState) {
			change(s.api, ref{"Resource", nomad}, func(r *v1alpha1.Resource) { r.Spec.DesiredState = state; r.Generation++ })
			s.pass(2 * time.Second)
		}
		s.makeNomad()
		s.moveTo(s.nodes[0])
		want(v1alpha1.DesiredOffline)
		s.nodes[0].writesRefused = true
		want(v1alpha1.DesiredOnline)
		apiCut(s.Cluster, Fault{Node: 1, For: lasting})
		regroup(s.Cluster, Fault{Other: 1})
		s.pass(3 * time.Second)
	}}.test(t)
}

// TestSessionWithALaggingWatch opens a session while one host has the newest Nodes but lacks a resource that another has started.
func TestSessionWithALaggingWatch(t *testing.T) {
	scenario{layout: autonomous(3), script: func(s *stage) {
		s.opts.APIOnly = true
		s.nodes[0].cache.lastOf["Resource"] = s.Now() + time.Minute
		s.makeNomad()
		s.await("the new resource", func() bool { return s.nodes[2].runs(nomad) != nil })
		s.pass(time.Second)
		change(s.api, ref{"Node", "n2"}, func(n *v1alpha1.Node) { n.Labels = map[string]string{"rack": "1"} })
		s.pass(time.Second)
		apiDown(s.Cluster, Fault{For: 4 * time.Second})
		s.pass(6 * time.Second)
	}}.test(t)
}

// TestFailureOnAHostWithoutTheAPI fails a group past its restarts on a host that can ask nobody for a failover.
func TestFailureOnAHostWithoutTheAPI(t *testing.T) {
	scenario{layout: Layout{nodes: 3, groups: bareProcess}, script: func(s *stage) {
		apiCut(s.Cluster, Fault{Node: 3, For: lasting})
		s.pass(3 * time.Second)
		s.await("a failover", func() bool {
			if inst := s.nodes[2].runs("g0-app"); inst != nil && s.Now()-inst.since > 50*time.Millisecond {
				s.nodes[2].exited(inst)
			}
			return s.nodes[1].runs("g0-app") != nil
		})
	}}.test(t)
}

// TestRestoreBesideASilentOwner restores an assignment to a dead host, while the true owner cannot answer the roll call.
func TestRestoreBesideASilentOwner(t *testing.T) {
	for _, autonomy := range []bool{true, false} {
		playOnce(t, fmt.Sprint("autonomy=", autonomy), Layout{nodes: 3, autonomy: autonomy, groups: bareProcess}, func(s *stage) {
			s.api.takeBackup()
			s.moveTo(s.nodes[1])
			s.pass(time.Second)
			s.opts.APIOnly = true
			managersDie(s.Cluster, Fault{For: 4 * time.Second})
			restore(s.Cluster, Fault{For: 3 * time.Second})
			powerOut(s.Cluster, Fault{Node: 3, For: lasting})
			apiCut(s.Cluster, Fault{Node: 2, For: lasting})
			s.pass(25 * time.Second)
		})
	}
}

// TestSuccessorLacksAResource fails a group over to a host that has not seen its newest resource. The disk is then the
// only proof that the successor asks for, but it does not stop that resource.
func TestSuccessorLacksAResource(t *testing.T) {
	for name, afterwards := range map[string]func(*stage){
		"it stays":           func(*stage) {},
		"its group moves on": func(s *stage) { s.requestMove(s.n(2)) },
		"it changes groups":  func(s *stage) { regroup(s.Cluster, Fault{Other: 1}) },
	} {
		for lag := 900 * time.Millisecond; lag <= 1500*time.Millisecond; lag += 200 * time.Millisecond {
			t.Run(name+" "+lag.String(), successorLags(lag, afterwards).test)
		}
	}
}

func successorLags(lag time.Duration, afterwards func(*stage)) scenario {
	layout := Layout{nodes: 3, autonomy: true, managerHost: "n3", groups: []groupShape{{disks: 1, uses: true}, {}}}
	return scenario{layout: layout, script: func(s *stage) {
		s.moveTo(s.n(3))
		s.editGroup("g0", func(spec *v1alpha1.ResourceGroupSpec) { spec.PreferredOwners = []string{"n3", "n1"} })
		s.pass(2 * time.Second)
		s.n(1).cache.lag = lag
		s.n(2).cache.lag = s.n(1).cache.lag
		s.makeNomad()
		s.await("the resource on n3", func() bool { return s.n(3).runs(nomad) != nil })
		s.lose(s.n(3))
		s.pass(200 * time.Millisecond)
		s.n(1).cache.lag, s.n(2).cache.lag = 0, 0
		s.await("the group on n1", func() bool { return s.n(1).runs("g0-app") != nil })
		afterwards(s)
		runs := func() bool { return s.n(1).runs(nomad) != nil || s.n(2).runs(nomad) != nil }
		s.pass(750 * time.Millisecond)
		s.require(!runs(), "O4", "the resource has started before the lost host's self-fence deadline")
		s.await("the resource on another host", runs)
	}}
}
