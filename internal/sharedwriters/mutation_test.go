//go:build mutation

package sharedwriters

import (
	"strings"
	"testing"
)

func TestMutation(t *testing.T) {
	for name, r := range map[string]rule{"O50": "", "O51": rulePreemptFirst, "O52": ruleSettled, "O52-reset": ruleReset} {
		t.Run(name, func(t *testing.T) {
			defer func() { disabled = "" }()
			disabled = r
			for seed := range *seeds {
				if violation := storm(seed, r == "").violation; strings.HasPrefix(violation, "S13") {
					t.Logf("seed %d: %s", seed, violation)
					return
				}
			}
			t.Error("the absence of the rule is not detected")
		})
	}
}
