// Package remedy has the cures that both kubectl quorate and quorate-agent print.
package remedy

import "github.com/quorate/quorate/api/v1alpha1"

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
