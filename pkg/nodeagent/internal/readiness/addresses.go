package readiness

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/internal/typespec"
)

// addressProblems reports a workload that listens at an address which only this host has.
func (r *round) addressProblems(w *workload, listens []netip.AddrPort) []v1alpha1.AgentProblem {
	// Each replica has its own host's configuration.
	if w.isReplicated() || len(listens) == 0 {
		return nil
	}

	name := typespec.ProblemObject(w.Resource)
	var list []v1alpha1.AgentProblem
	for _, socket := range boundToHost(listens, r.virtualIPs()) {
		if len(list) == maxDataFindings || slices.Contains(checksOf(w.Resource).Ignore, portItem(int32(socket.Port()))) {
			continue
		}
		list = append(list, v1alpha1.AgentProblem{
			Reason: problem.ResourceWarning, Cause: problem.HostAddress, Object: socket.String(),
			Message: fmt.Sprintf("%s listens at this address, which belongs to the host and does not follow its group", name),
		})
	}
	return list
}

// virtualIPs returns the virtual IPs of all groups.
func (r *round) virtualIPs() []netip.Addr {
	if r.virtual != nil {
		return r.virtual
	}

	r.virtual = []netip.Addr{}
	for _, resource := range r.Resources {
		if address, err := netip.ParsePrefix(typespec.Describe(&resource.Spec).VirtualIP); err == nil {
			r.virtual = append(r.virtual, address.Addr())
		}
	}
	return r.virtual
}

// boundToHost returns the sockets whose address is neither a virtual IP nor one that every host has.
//
// Servers such as BIND open a socket for each address that they find, and do the same on the next host. They open one on
// loopback too, so a port with such a socket is left out.
func boundToHost(listens []netip.AddrPort, virtual []netip.Addr) []netip.AddrPort {
	onLoopback := map[uint16]bool{}
	for _, socket := range listens {
		if socket.Addr().IsLoopback() {
			onLoopback[socket.Port()] = true
		}
	}

	return slices.DeleteFunc(slices.Clone(listens), func(socket netip.AddrPort) bool {
		address := socket.Addr()
		return onLoopback[socket.Port()] || !address.IsGlobalUnicast() || slices.Contains(virtual, address)
	})
}
