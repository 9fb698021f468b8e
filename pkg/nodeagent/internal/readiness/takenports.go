package readiness

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/pkg/snapshot"
)

// wildcardsAge is how long the list of this host's wildcard listeners is used while none of them is in the way.
const wildcardsAge = time.Minute

// takenPorts finds other programs on this host that listen on the port of a workload that may fail over to it.
type takenPorts struct {
	found     suspicions
	wildcards map[int32]bool
	listedAt  time.Time
}

func (t *takenPorts) check(r *round) []v1alpha1.AgentProblem {
	needed := r.portsNeededHere()
	if len(needed) > 0 && (len(t.found.confirmed(1)) > 0 || time.Since(t.listedAt) > wildcardsAge) {
		t.listWildcards()
	}

	next := suspicions{}
	for object, ports := range needed {
		if ports == nil {
			next[object] = t.found[object] // without evidence, the last result stands
		}
		i := slices.IndexFunc(ports, func(port int32) bool { return t.wildcards[port] })
		if i < 0 {
			continue
		}
		next[object] = suspicion{rounds: t.found[object].rounds + 1, AgentProblem: v1alpha1.AgentProblem{
			Reason: problem.PortUnreachable, Cause: problem.PortTaken, Object: object + " on " + r.self.Name,
			Message: fmt.Sprintf("another program on the standby %s listens on TCP port %d", r.self.Name, ports[i]),
		}}
	}
	t.found = next
	return next.confirmed(confirmUnreachable)
}

// listWildcards leaves out the sockets at one address, beside which a server can still listen at its virtual IP.
func (t *takenPorts) listWildcards() {
	t.wildcards, t.listedAt = map[int32]bool{}, time.Now()
	for _, socket := range listeners() {
		if socket.Addr().IsUnspecified() {
			t.wildcards[int32(socket.Port())] = true
		}
	}
}

// portsNeededHere returns, by resource, the ports that other hosts' workloads would open on this host after a failover.
// A replica listens here already, and so may a server that several groups share. The ports are nil while the owner's
// report is outdated.
func (r *round) portsNeededHere() map[string][]int32 {
	needed := map[string][]int32{}
	for _, g := range r.Groups {
		resources := r.byGroup[snapshot.Key(g)]
		if g.Status.Owner == r.self.Name || g.Spec.Maintenance || !snapshot.HasInstance(g, resources, r.self) {
			continue
		}

		report := r.ownerReports(g)
		virtual, _ := onlineAddresses(g, resources)
		for _, resource := range resources {
			w := workload{Resource: resource, description: typespec.Describe(&resource.Spec)}
			if !w.description.Type.Observed || w.description.OwnNetwork || w.isReplicated() {
				continue
			}
			if report == nil {
				needed[typespec.ProblemObject(resource)] = nil
			} else if ports := portsOf(withProbeHosts(resource, resources), w.description, virtual, report); len(ports) > 0 {
				needed[typespec.ProblemObject(resource)] = ports
			}
		}
	}
	return needed
}
