package typespec

import (
	"fmt"
	"path"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/version"
)

// AgentStateDir is where an agent, also one in a container, keeps what must survive a restart.
const AgentStateDir = "/var/lib/quorate"

var container = Type{
	Name: v1alpha1.TypeContainer, Field: "spec.container", RunsServer: true, RunsProbes: true, UsesPaths: true, UsesAddresses: true, ClusterAware: true,
	OwnCgroup: true,
	isSet:     func(s *v1alpha1.ResourceSpec) bool { return s.Container != nil },
	describe: func(s *v1alpha1.ResourceSpec, d *Description) {
		p := s.Container
		d.Summary = p.Image
		if root := p.RootMount(); root != nil {
			d.Summary = MountDirectory(*root)
		}
		d.OwnNetwork = p.Network != v1alpha1.ContainerNetworkHost
		d.AddressField = "spec.container.address"
		if len(p.NodeAddresses) > 0 {
			d.AddressField = "spec.container.nodeAddresses"
		}
		d.Variables = p.Env
		d.Stop = s.Container.Stop
		d.Limits = p.Limits
		d.UsesNetworkName = p.UseNetworkName
		if p.LooksAlive != nil {
			d.ProbeField = "spec.container.looksAlive"
		} else if p.IsAlive != nil {
			d.ProbeField = "spec.container.isAlive"
		}
		for i, m := range p.Mounts {
			d.claimPath(HostPath, fmt.Sprintf("spec.container.mounts[%d].hostPath", i), m.HostPath)
			d.addSubPath(m)
			if p.ClusterSupport && m.Path == AgentStateDir {
				field := fmt.Sprintf("spec.container.mounts[%d].subPath", i)
				d.Claims = append(d.Claims, Claim{Use: NodeState, Field: field, Path: path.Join(m.HostPath, m.SubPath), Disk: m.Disk})
			}
		}
		for i, device := range p.Devices {
			d.claimPath(Device, fmt.Sprintf("spec.container.devices[%d]", i), device)
		}
		for i, shared := range p.SharedDisks {
			d.claimPath(HostPath, fmt.Sprintf("spec.container.sharedDisks[%d].directory", i), shared.Directory)
			d.claimPath(Device, fmt.Sprintf("spec.container.sharedDisks[%d].device", i), shared.Device)
		}
		d.gate(version.Level2, "spec.container.limits.openFiles", p.Limits != nil && p.Limits.OpenFiles != nil)
		d.gate(version.Level2, "spec.container.imagePullSecrets", len(p.ImagePullSecrets) > 0)
		d.gate(version.Level2, "spec.container.dropCapabilities", len(p.DropCapabilities) > 0)
		d.gate(version.Level2, "spec.container.clusterSupport", p.ClusterSupport)
		d.gate(version.Level2, "spec.container.sharedDisks", len(p.SharedDisks) > 0)
		d.gate(version.Level4, "spec.container.mounts[].path /", p.RootMount() != nil)
		d.gate(version.Level4, "spec.container.init", p.Init)
		d.gate(version.Level4, "spec.container.workingDir", p.WorkingDir != "")
		d.gate(version.Level4, "spec.container.nodeAddresses", len(p.NodeAddresses) > 0)
	},
	needs: func(s *v1alpha1.ResourceSpec, p *v1alpha1.AgentProblem) bool {
		// The agent reports the full name of the image, with its registry and tag.
		image := s.Container.Image
		lacksImage := p.Reason == v1alpha1.ProblemMissingImage && image != "" && strings.Contains(p.Object, image)
		return p.Reason == v1alpha1.ProblemContainerd || lacksImage
	},
}
