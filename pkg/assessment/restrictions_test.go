package assessment

import (
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/quorate/quorate/api/v1alpha1"
)

func TestRecommendedRestrictions(t *testing.T) {
	for entry, want := range map[string]string{
		`{types: [NetworkName]}`:                             "",
		`{types: [IPAddress]}`:                               "addressRanges",
		`{types: [IPAddress], addressRanges: [10.0.0.0/28]}`: "",
		`{types: [PostgreSQL], mountRoots: [/srv]}`:          "exclusivePaths",
		`{types: ["*"], mountRoots: [/srv]}`:                 "mountOptions exclusivePaths",
		`{types: [Container]}`:                               "addressRanges containerNetworks requiredDropCapabilities",
		`{types: [PhysicalDisk], mountRoots: [/srv], mountOptions: [ro], exclusivePaths: true, requiredMountOptions: [nodev]}`: "requiredMountOptions",
	} {
		var e v1alpha1.AllowedResourceTypes
		if err := yaml.UnmarshalStrict([]byte(entry), &e); err != nil {
			t.Fatal(err)
		}
		var names []string
		for _, option := range missingRestrictions(&e) {
			names = append(names, strings.TrimSuffix(strings.Fields(option)[0], ":"))
		}
		if got := strings.Join(names, " "); got != want {
			t.Errorf("%s: recommended %q, want %q", entry, got, want)
		}
	}
}
