package overview

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/decision/decisiontest"
)

func TestMigrationIsShown(t *testing.T) {
	for want, status := range map[string]v1alpha1.MigrationStatus{
		"live migration to b: starting":              {Phase: v1alpha1.MigrationCopying},
		"live migration to b: 75% of 256 MiB copied": {Phase: v1alpha1.MigrationCopying, TotalBytes: 256 << 20, RemainingBytes: 64 << 20},
		"live migration to b: 0% of 1 MiB copied":    {Phase: v1alpha1.MigrationCopying, TotalBytes: 1 << 20, RemainingBytes: 2 << 20},
		"live migration to b: the guest is paused":   {Phase: v1alpha1.MigrationSwitching},
		"live migration to b failed: too slow":       {Phase: v1alpha1.MigrationFailed, Message: "too slow"},
	} {
		o := decisiontest.Large(2, 1)
		before := Of(o, Options{Now: decisiontest.Now})
		status.Target = "b"
		o.Resources[2].Status.Migration = &status
		after := Of(o, Options{Now: decisiontest.Now})
		var screen strings.Builder
		if err := after.Write(&screen, Style{Now: decisiontest.Now}); err != nil {
			t.Fatal(err)
		}
		for _, shown := range []string{screen.String(), strings.Join(Changes(before, after), "\n"), messageOf(o.Resources[2])} {
			if !strings.Contains(shown, want) {
				t.Errorf("no %q in:\n%s", want, shown)
			}
		}
	}
}
