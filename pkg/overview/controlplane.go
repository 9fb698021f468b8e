package overview

import (
	"github.com/quorate/quorate/api/v1alpha1"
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
		Next:    "to let the API fail over, run on " + host + ": quorate control-plane store --disk DEVICE (or --replicated-disk DEVICE)",
	}}
}
