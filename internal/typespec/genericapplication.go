package typespec

import (
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/version"
)

var genericApplication = Type{
	Name: v1alpha1.TypeGenericApplication, Field: "spec.genericApplication", RunsAsRoot: true, ClusterAware: true,
	isSet: func(s *v1alpha1.ResourceSpec) bool { return s.GenericApplication != nil },
	describe: func(s *v1alpha1.ResourceSpec, d *Description) {
		p := s.GenericApplication
		if len(p.Command) > 0 {
			d.Summary = p.Command[0]
		}
		d.Variables = p.Env
		d.Limits = p.Limits
		d.UsesNetworkName = p.UseNetworkName
		d.gate(version.Level2, "spec.genericApplication.limits.openFiles", p.Limits != nil && p.Limits.OpenFiles != nil)
	},
	needs: func(s *v1alpha1.ResourceSpec, p *v1alpha1.AgentProblem) bool {
		return slices.Index(s.GenericApplication.Command, p.Object) == 0
	},
}
