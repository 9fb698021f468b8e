package validation

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
)

func TestCustomAndClusterAware(t *testing.T) {
	for name, tc := range map[string]struct {
		parameter, secret string
		level             int32
		aware             int
		want              string
	}{
		"valid":              {"a_1", "b", 2, 2, ""},
		"older agents":       {"a", "b", 1, 2, "needs functional level 2"},
		"not a variable":     {"a=b", "b", 2, 2, `"a=b" has an invalid name`},
		"secret with a dash": {"a", "b-c", 2, 2, `"b-c" has an invalid name`},
		"twice":              {"a", "a", 2, 2, "also in secretParameters"},
		"no application":     {"a", "b", 2, 0, "can be cluster-aware"},
	} {
		o := good()
		o.Cluster.Status.FunctionalLevel = tc.level
		o.Cluster.Spec.AllowedResourceTypes[0].Types = []string{"*"}
		spec := &o.Resources[2].Spec
		spec.Type, spec.GenericApplication = v1alpha1.TypeCustom, nil
		spec.Custom = &v1alpha1.Custom{
			Driver: "d", Parameters: []v1alpha1.NameValue{{Name: tc.parameter}}, SecretParameters: []v1alpha1.SecretParameter{{Name: tc.secret}},
		}
		o.Resources[tc.aware].Spec.ClusterAware = &v1alpha1.ClusterAware{}
		if found, refused := FirstError(Check(o).All()); refused != (tc.want != "") || refused && !strings.Contains(found.Text(), tc.want) {
			t.Errorf("%s: refused = %t (%s), want %q", name, refused, found.Text(), tc.want)
		}
	}
}
