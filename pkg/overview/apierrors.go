package overview

import (
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/remedy"
	"github.com/quorate/quorate/pkg/snapshot"
)

// duplicateTimeout is how long after its last report a duplicate agent counts as running. It reports once a minute.
const duplicateTimeout = 3 * time.Minute

// disconnectedNext is the next step for the condition AgentDisconnected, whose message names the reason of the last error if a peer
// has relayed it.
func disconnectedNext(c *metav1.Condition) string {
	for _, reason := range []string{v1alpha1.ReasonCredentialsRejected, v1alpha1.ReasonServerNotTrusted, v1alpha1.ReasonEtcdFull, v1alpha1.NodeReasonNoAPI} {
		if strings.Contains(c.Message, "("+reason+")") {
			return remedy.ForAPIError(reason)
		}
	}
	return "run `quorate-agent status` on the host: it shows the last API error and its cure"
}

// etcdFullFinding replaces the findings about a silent manager and reporter: neither can renew its Lease.
func etcdFullFinding(o *snapshot.Objects, since time.Time) Finding {
	f := Finding{
		Severity: Error, Kind: "Cluster", Name: o.Name, Reason: v1alpha1.ReasonEtcdFull, Since: &metav1.Time{Time: since},
		Message: "etcd has exceeded its quota, so the API server refuses all writes: groups keep running, but their state here is out of date",
		Next:    remedy.ForAPIError(v1alpha1.ReasonEtcdFull),
	}
	if o.Cluster != nil && o.Cluster.Spec.Autonomy == v1alpha1.AutonomyEnabled {
		f.Next += "; until then the hosts decide failovers, and accept `quorate-agent status`, `move` and `drain`"
	} else {
		f.Message += ", and no group fails over"
	}
	return f
}

// duplicateFindings reports the nodes for which a second agent is running.
func duplicateFindings(o *snapshot.Objects, now time.Time) []Finding {
	var list []Finding
	for _, n := range o.Nodes {
		d := n.Status.DuplicateAgent
		if d == nil || now.Sub(d.LastSeen.Time) > duplicateTimeout {
			continue
		}
		list = append(list, Finding{
			Severity: Warning, Kind: "Node", Name: n.Name, Reason: v1alpha1.ProblemDuplicateAgent,
			Message: "a second agent runs as this node, on a host with the addresses " + strings.Join(d.Addresses, ", ") + "; it is probably a clone, and is ignored",
			Next:    "on that host, stop quorate-agent and remove its state directory; to let it join, give it its own Node and credentials",
		})
	}
	return list
}
