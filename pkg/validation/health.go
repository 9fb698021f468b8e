package validation

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
)

// healthProbes refuses spec.health on a type without a server, and together with the type's own probes.
func healthProbes(s *scope) []Finding {
	return s.eachResource(func(r *v1alpha1.Resource) (Finding, bool) {
		if message := invalidProcessProbe(&r.Spec); message != "" {
			field := cmp.Or(s.describe(r).ProbeField, "spec.health")
			return certain(aboutResource(r, field, v1alpha1.ReasonInvalid, message)), true
		}
		if r.Spec.Health == nil {
			return Finding{}, false
		}
		message := ""
		switch d := s.describe(r); {
		case !d.Type.RunsServer:
			message = fmt.Sprintf("a resource of type %s runs no server: set the probes on the resource that does", r.Spec.Type)
		case d.ProbeField != "":
			message = fmt.Sprintf("spec.health and %s are both set: keep the probes in only one of them", d.ProbeField)
		}
		return certain(aboutResource(r, "spec.health", v1alpha1.ReasonInvalid, message)), message != ""
	})
}

// forbiddenProbe refuses a command that would run as root on the hosts, unless the namespace may run it as a GenericApplication.
func (s *scope) forbiddenProbe(r *v1alpha1.Resource) (Finding, bool) {
	if r.Spec.Health == nil || s.describe(r).Type.RunsProbes {
		return Finding{}, false
	}
	probes := r.Spec.Probes()
	i := slices.IndexFunc(probes, func(p *v1alpha1.Probe) bool { return p.Exec != nil })
	if i < 0 {
		return Finding{}, false
	}
	program := &v1alpha1.Resource{ObjectMeta: r.ObjectMeta}
	program.Spec.Type = v1alpha1.TypeGenericApplication
	program.Spec.GenericApplication = &v1alpha1.GenericApplication{Command: probes[i].Exec.Command}
	why, bad := s.allowed(program)
	return aboutResource(r, "spec.health", v1alpha1.ResourceReasonNotAllowed,
		"an exec probe runs as root on the hosts, like a GenericApplication: use a tcp or http probe, or allow that type. "+why.Message), bad
}

// invalidProcessProbe says what is wrong with a process probe, or returns "". Such a probe reveals the host's command
// lines, so it is limited to the type that could read them anyway.
func invalidProcessProbe(spec *v1alpha1.ResourceSpec) string {
	for _, probe := range spec.Probes() {
		p := probe.Process
		if p == nil {
			continue
		}
		switch _, err := regexp.Compile(p.Pattern); {
		case spec.Type != v1alpha1.TypeGenericApplication:
			return "only a GenericApplication may have a process probe: use an exec, tcp or http probe"
		case err != nil:
			return "process.pattern must be a regular expression: " + err.Error()
		case p.Max != 0 && p.Max < p.Min:
			return "process.max is below process.min: raise it or remove it"
		}
	}
	return ""
}
