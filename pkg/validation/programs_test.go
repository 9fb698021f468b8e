package validation

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
)

func TestPrograms(t *testing.T) {
	limits := func(cpu, memory string) *v1alpha1.Limits {
		return &v1alpha1.Limits{CPU: new(resource.MustParse(cpu)), Memory: new(resource.MustParse(memory))}
	}
	limited := func(cpu, memory string) func(*snapshot.Objects) {
		return func(o *snapshot.Objects) { o.Resources[2].Spec.GenericApplication.Limits = limits(cpu, memory) }
	}
	for name, c := range map[string]struct {
		change func(*snapshot.Objects)
		want   string
	}{
		"the least":   {limited("10m", "1Mi"), ""},
		"none":        {limited("0", "0"), ""},
		"no time":     {limited("9m", "1Gi"), "spec.genericApplication.limits.cpu: a limit of 9m is too low"},
		"below zero":  {limited("-1", "1Gi"), "spec.genericApplication.limits.cpu: a limit of -1 is too low"},
		"half a byte": {limited("1", "512m"), "spec.genericApplication.limits.memory: a limit of 512m is too low"},
		"a container": {func(o *snapshot.Objects) {
			contained(o, func(c *v1alpha1.Container) { c.Limits = limits("1", "512") })
		}, "spec.container.limits.memory: a limit of 512 is too low"},
		"a unit with the name": {func(o *snapshot.Objects) {
			o.Cluster.Spec.AllowedResourceTypes[0].Types = []string{"*"}
			spec := &o.Resources[2].Spec
			spec.Type, spec.GenericApplication = v1alpha1.TypeGenericService, nil
			spec.GenericService = &v1alpha1.GenericService{Unit: "shop.service", UseNetworkName: true}
		}, "spec.genericService.useNetworkName: the resource can use its group's network name only if"},
	} {
		o := good()
		c.change(o)
		found := Check(o).All()
		if len(found) != min(1, len(c.want)) || c.want != "" && !strings.Contains(found[0].Text(), c.want) {
			t.Errorf("%s: found %v, want %q", name, found, c.want)
		}
	}
}
