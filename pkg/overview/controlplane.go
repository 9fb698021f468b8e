package overview

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/remedy"
	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/pkg/snapshot"
)

func controlPlaneFindings(o *snapshot.Objects) []Finding {
	host := o.ControlPlaneHost()
	if host == "" {
		return nil
	}
	return []Finding{{
		Severity: Notice, Kind: "ResourceGroup", Namespace: v1alpha1.SystemNamespace, Name: snapshot.ControlPlaneGroup, Reason: "ControlPlanePinned",
		Message: "the API runs only on " + host + ": while that host is down, hosts with quorum still fail workloads over, but you cannot change the cluster",
		Next:    remedy.ForPinnedAPI(host),
	}}
}

// standaloneSteps replaces the next steps that assume pods, or an API server that somebody else runs.
var standaloneSteps = strings.NewReplacer(
	checkManagers, "read the control plane's log: kubectl quorate logs rg/"+snapshot.ControlPlaneGroup+" -n "+v1alpha1.SystemNamespace,
	checkAgent, checkAgentService,
	issueCertificate, remedy.ForStandaloneAPIError(v1alpha1.ReasonCredentialsRejected),
	remedy.ForAPIError(v1alpha1.ReasonCredentialsRejected), remedy.ForStandaloneAPIError(v1alpha1.ReasonCredentialsRejected),
	remedy.ForAPIError(v1alpha1.ReasonEtcdFull), remedy.ForStandaloneAPIError(v1alpha1.ReasonEtcdFull),
)

// adaptSteps rewrites the findings' next steps in place if the cluster is standalone.
func adaptSteps(o *snapshot.Objects, list []Finding) []Finding {
	if o.Standalone() {
		for i := range list {
			list[i].Next = standaloneSteps.Replace(list[i].Next)
		}
	}
	return list
}

// concernsControlPlane reports whether the problem is about a resource that the operator cannot edit.
func concernsControlPlane(o *snapshot.Objects, p v1alpha1.AgentProblem) bool {
	return slices.ContainsFunc(o.Resources, func(r *v1alpha1.Resource) bool {
		return snapshot.IsControlPlane(r) && (snapshot.Disk(r) == p.Object || typespec.Concerns(&p, r))
	})
}
