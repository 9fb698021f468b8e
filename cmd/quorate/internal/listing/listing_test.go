package listing

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/hostview"
	"github.com/quorate/quorate/pkg/snapshot"
)

func TestPrint(t *testing.T) {
	state := &hostview.State{Objects: &snapshot.Objects{Groups: []*v1alpha1.ResourceGroup{
		{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "web"}},
		{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "db", Labels: map[string]string{"tier": "data"}}},
	}}}
	state.Objects.Groups[0].Status.Owner = "node-b"
	const names = " -o jsonpath=[{.items[*].metadata.name}]"
	for command, want := range map[string]string{
		"quorate":                    "node-b",
		"rg" + names:                 "[web]",
		"rg -A" + names:              "[web db]",
		"rg -A -l tier=data" + names: "[db]",
		"db -o name":                 "resourcegroup.quorate.io/db",
		"rg/web -o yaml":             "\nkind: ResourceGroup",
		"rg db":                      `"db" was not found`,
		"secret web":                 `"secret" was not found`,
		"rg --watch":                 "get takes only",
		"rg -o go-template=x":        "-o takes only",
	} {
		var out strings.Builder
		if err := Print(&out, state, "default", strings.Fields(command)); err != nil {
			out.WriteString(err.Error())
		}
		if !strings.Contains(out.String(), want) {
			t.Errorf("%s: want %q, got\n%s", command, want, &out)
		}
	}
}
