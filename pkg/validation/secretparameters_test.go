package validation

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
)

func TestSecretParametersNeedLevel2(t *testing.T) {
	for level, want := range map[int32]bool{1: true, 2: false} {
		o := good()
		o.Cluster.Status.FunctionalLevel = level
		spec := &o.Resources[2].Spec
		spec.Type, spec.GenericApplication = v1alpha1.TypeOCF, nil
		spec.OCF = &v1alpha1.OCF{Provider: "heartbeat", Agent: "mysql", SecretParameters: []v1alpha1.SecretParameter{{Name: "test_passwd"}}}
		refused := slices.ContainsFunc(Check(o).All(), func(f Finding) bool {
			return f.Reason == v1alpha1.ResourceReasonFunctionalLevelTooLow && !f.Warning
		})
		if refused != want {
			t.Errorf("at level %d: refused = %t", level, refused)
		}
	}
}
