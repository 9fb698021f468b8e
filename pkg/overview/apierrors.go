package overview

import (
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/pkg/snapshot"
)

// duplicateTimeout is how long after its last report a duplicate agent counts as running. It reports once a minute.
const duplicateTimeout = 3 * time.Minute

// apiError returns why the node cannot use the API server, if a peer has relayed that.
func apiError(o *snapshot.Objects, n *v1alpha1.Node) *problem.Definition {
	if view, _ := o.Published(); view != nil {
		for _, m := range view.Members {
			if m.ID == n.Status.ID && m.APIErrorReason != "" {
				return problem.API.Find(m.APIErrorReason)
			}
		}
	}
	return problem.Node.Find(v1alpha1.NodeReasonNoAPI)
}

// etcdFullFinding replaces the findings about a silent manager and reporter: neither can renew its Lease.
func etcdFullFinding(o *snapshot.Objects, since time.Time) Finding {
	f := aboutCluster(o).has(problem.API.Find(v1alpha1.ReasonEtcdFull), "etcd has exceeded its quota, so the API "+
		"server refuses all writes: groups keep running, but their state here is out of date")
	f.Severity = Error
	f.Since = &metav1.Time{Time: since}
	if o.Cluster != nil && o.Cluster.Spec.Autonomy == v1alpha1.AutonomyEnabled {
		f.advise(f.Step.Template +
			"; until then the hosts decide failovers, and accept `quorate-agent status`, `move` and `drain`")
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
		message := "a second agent runs as this node, on a host with the addresses " + strings.Join(d.Addresses, ", ") +
			"; it is probably a clone, and is ignored"
		list = append(list, aboutNode(o, n.Name).has(problem.Host.Find(v1alpha1.ProblemDuplicateAgent), message))
	}
	return list
}
