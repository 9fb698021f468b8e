package typespec

import (
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/version"
)

var ocf = Type{
	Name: v1alpha1.TypeOCF, Field: "spec.ocf", RunsServer: true, RunsAsRoot: true,
	isSet: func(s *v1alpha1.ResourceSpec) bool { return s.OCF != nil },
	describe: func(s *v1alpha1.ResourceSpec, d *Description) {
		d.Summary = s.OCF.Agent
		d.qualifier = s.OCF.Provider
		d.Parameters = s.OCF.Parameters
		d.addSecrets(s.OCF.SecretParameters)
		d.gate(version.Level2, "spec.ocf.secretParameters", len(s.OCF.SecretParameters) > 0)
		d.gate(version.Level2, "spec.ocf.promotable", s.OCF.Promotable != nil)
	},
	needs: func(s *v1alpha1.ResourceSpec, p *v1alpha1.AgentProblem) bool {
		return strings.HasSuffix("/"+p.Object, "/"+s.OCF.Provider+"/"+s.OCF.Agent)
	},
}
