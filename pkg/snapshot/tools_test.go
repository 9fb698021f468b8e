package snapshot

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
)

func TestLackedTools(t *testing.T) {
	resources := map[string]*v1alpha1.Resource{"driver": {}, "offline": {}, "nfs": {}, "smb": {}, "domain": {}}
	resources["driver"].Spec.Custom = &v1alpha1.Custom{Driver: "tick"}
	resources["offline"].Spec.Custom, resources["offline"].Spec.DesiredState = &v1alpha1.Custom{Driver: "tick"}, v1alpha1.DesiredOffline
	resources["nfs"].Spec.FileShare = &v1alpha1.FileShare{Protocol: "NFS"}
	resources["smb"].Spec.FileShare = &v1alpha1.FileShare{Protocol: "SMB"}
	resources["domain"].Spec.FileShare = &v1alpha1.FileShare{Protocol: "SMB", SMB: &v1alpha1.SMBOptions{Domain: &v1alpha1.ShareDomain{}}}
	for object, want := range map[string][]string{
		"/opt/quorate/drivers/tick": {"driver"}, "/opt/quorate/drivers/other": nil, "/usr/lib/ocf/resource.d/heartbeat/tick": nil,
		"NFS/ganesha.nfsd": {"nfs"}, "NFS/rpcbind": nil,
		"SMB/smbd": {"domain", "smb"}, "SMB/libnss_wrapper.so": {"domain", "smb"}, "SMB/winbindd": {"domain"}, "SMB/wbinfo": {"domain"},
	} {
		lacked := lackedTools(&v1alpha1.AgentStatus{Problems: []v1alpha1.AgentProblem{
			{Reason: v1alpha1.ProblemMissingTool, Object: object}, {Reason: "PortInUse", Object: "SMB/445"},
		}})
		for name, r := range resources {
			got := slices.ContainsFunc(toolsOf([]*v1alpha1.Resource{r}), func(tool string) bool { return slices.Contains(lacked, tool) })
			if got != slices.Contains(want, name) {
				t.Errorf("without %s, resource %s is affected: %v", object, name, got)
			}
		}
	}
}
