// Package remedy has the cures that both kubectl quorate and quorate-agent print.
package remedy

import "github.com/quorate/quorate/api/v1alpha1"

// ControlPlaneLog has the output of a standalone cluster's API server and manager, on the host that runs them.
const ControlPlaneLog = "/run/quorate/logs/quorate-system.control-plane-server.log"

// ForAPIError returns the cure for a reason of v1alpha1.AgentViewMember.APIErrorReason.
func ForAPIError(reason string) string {
	switch reason {
	case v1alpha1.ReasonCredentialsRejected:
		return "give the agent a new certificate or token, and restart it; its groups keep running"
	case v1alpha1.ReasonServerNotTrusted:
		return "check the API server's certificate, the CA in the agent's kubeconfig and the host's clock"
	case v1alpha1.ReasonEtcdFull:
		return "compact and defragment etcd, or raise its --quota-backend-bytes, then run: etcdctl alarm disarm"
	}
	return "check that the API server is running, and the network between it and the host"
}

// ForStandaloneAPIError is ForAPIError for a cluster that runs its own API server.
func ForStandaloneAPIError(reason string) string {
	switch reason {
	case v1alpha1.ReasonCredentialsRejected:
		return "check the host's clock, and run `quorate certificates renew` on it; an evicted host must join again"
	case v1alpha1.ReasonServerNotTrusted:
		return ForAPIError(reason)
	case v1alpha1.ReasonEtcdFull:
		return "wait until the control plane has compacted etcd, then delete the objects that you do not need"
	}
	return "the hosts start the API when they have quorum and a host with its data is up; if it stays down, check the network, " +
		"read " + ControlPlaneLog + " on that host, and see `quorate control-plane start --help`"
}

// ForPinnedAPI returns the cure for a standalone cluster whose API can run only on one host.
func ForPinnedAPI(host string) string {
	return "to let the API fail over, run on " + host + ": quorate control-plane store --disk DEVICE (or --replicated-disk DEVICE)"
}
