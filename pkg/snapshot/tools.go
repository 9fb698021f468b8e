package snapshot

import (
	"path"
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
)

// Names of the software that placement knows of.
const (
	toolSamba   = "Samba"
	toolWinbind = "winbind"
	toolGanesha = "NFS-Ganesha"
	toolDriver  = "driver "
)

// toolsOf returns the drivers and file servers that the resources need. A resource that is to stay offline needs none.
func toolsOf(resources []*v1alpha1.Resource) []string {
	var tools []string
	for _, r := range resources {
		switch share := r.Spec.FileShare; {
		case r.Spec.DesiredState == v1alpha1.DesiredOffline:
		case r.Spec.Custom != nil:
			tools = append(tools, toolDriver+r.Spec.Custom.Driver)
		case share == nil:
		case share.Protocol == v1alpha1.ShareNFS:
			tools = append(tools, toolGanesha)
		case share.SMB != nil && share.SMB.Domain != nil:
			tools = append(tools, toolSamba, toolWinbind)
		default:
			tools = append(tools, toolSamba)
		}
	}
	slices.Sort(tools)
	return slices.Compact(tools)
}

// lackedTools returns the drivers and file servers that the agent's MissingTool problems name. A problem's object is the driver's
// path, or PROTOCOL/FILE.
func lackedTools(agent *v1alpha1.AgentStatus) []string {
	var tools []string
	for _, p := range agent.Problems {
		switch dir, file := path.Split(p.Object); {
		case p.Reason != v1alpha1.ProblemMissingTool:
		case strings.HasSuffix(dir, "/quorate/drivers/"):
			tools = append(tools, toolDriver+file)
		case dir == "NFS/" && file != "rpcbind": // only NFSv3 needs rpcbind, and it may merely be starting
			tools = append(tools, toolGanesha)
		case dir == "SMB/" && (strings.Contains(file, toolWinbind) || file == "wbinfo"):
			tools = append(tools, toolWinbind)
		case dir == "SMB/":
			tools = append(tools, toolSamba)
		}
	}
	return tools
}
