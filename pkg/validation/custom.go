package validation

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec"
)

var driverParameterName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`)

// driverParameters refuses parameters that cannot be passed to a driver as environment variables.
func driverParameters(s *scope) []Finding {
	return s.eachResource(func(r *v1alpha1.Resource) (Finding, bool) {
		c := r.Spec.Custom
		if c == nil {
			return Finding{}, false
		}
		refuse := func(field, name, problem string) (Finding, bool) {
			return aboutResource(r, "spec.custom."+field, v1alpha1.ReasonInvalid, fmt.Sprintf("parameter %q %s", name, problem)), true
		}
		const badName = "has an invalid name: use letters, digits and underscores, and do not begin with a digit"
		for _, p := range c.Parameters {
			switch {
			case !driverParameterName.MatchString(p.Name):
				return refuse("parameters", p.Name, badName)
			case strings.ContainsRune(p.Value, 0):
				return refuse("parameters", p.Name, "contains a zero byte: remove it")
			case slices.ContainsFunc(c.SecretParameters, func(secret v1alpha1.SecretParameter) bool { return secret.Name == p.Name }):
				return refuse("parameters", p.Name, "is also in secretParameters: remove one of them")
			}
		}
		for _, p := range c.SecretParameters {
			if !driverParameterName.MatchString(p.Name) {
				return refuse("secretParameters", p.Name, badName)
			}
		}
		return Finding{}, false
	})
}

// clusterAware refuses the field on types that have no application to use the socket.
func clusterAware(s *scope) []Finding {
	var types []v1alpha1.ResourceType
	for _, t := range typespec.Types {
		if t.ClusterAware {
			types = append(types, t.Name)
		}
	}
	return s.eachResource(func(r *v1alpha1.Resource) (Finding, bool) {
		if r.Spec.ClusterAware == nil || slices.Contains(types, r.Spec.Type) {
			return Finding{}, false
		}
		return aboutResource(r, "spec.clusterAware", v1alpha1.ReasonInvalid, fmt.Sprintf("only the types %v can be cluster-aware: remove the field", types)), true
	})
}
