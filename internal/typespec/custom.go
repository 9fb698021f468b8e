package typespec

import (
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/version"
)

var custom = Type{
	Name: v1alpha1.TypeCustom, Field: "spec.custom", RunsServer: true, RunsAsRoot: true, ClusterAware: true,
	isSet: func(s *v1alpha1.ResourceSpec) bool { return s.Custom != nil },
	describe: func(s *v1alpha1.ResourceSpec, d *Description) {
		d.Summary = s.Custom.Driver
		d.Parameters = s.Custom.Parameters
		d.addSecrets(s.Custom.SecretParameters)
		d.gate(version.Level2, "spec.custom", true)
		d.gate(version.Level2, "spec.custom.secretParameters", len(s.Custom.SecretParameters) > 0)
	},
	needs: func(s *v1alpha1.ResourceSpec, p *v1alpha1.AgentProblem) bool {
		return strings.HasSuffix(p.Object, "/drivers/"+s.Custom.Driver)
	},
}
