package groups

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/model"
)

func TestBlockedStops(t *testing.T) {
	for dependencies, want := range map[string]string{
		"":                "",
		"web>app app>db":  "app db",
		"a>db b>db":       "db",
		"a>a":             "",
		"a>b b>c c>a":     "",
		"a>b b>a b>c d>a": "a c",
	} {
		providers := map[model.GroupKey][]model.GroupKey{}
		for edge := range strings.FieldsSeq(dependencies) {
			dependent, provider, _ := strings.Cut(edge, ">")
			key := model.GroupKey{Name: dependent}
			providers[key] = append(providers[key], model.GroupKey{Name: provider})
		}
		var got []string
		for key := range blockedStops(providers) {
			got = append(got, key.Name)
		}
		if slices.Sort(got); strings.Join(got, " ") != want {
			t.Errorf("%q blocks %q, want %q", dependencies, got, want)
		}
	}
}
