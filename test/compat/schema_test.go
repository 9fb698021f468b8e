package compat

import (
	"os"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/quorate/quorate/internal/testsupport/frozen"
)

func parseSchema(t *testing.T, text []byte) schema {
	t.Helper()
	raw, err := yaml.YAMLToJSON(text)
	must(t, err)
	return as[schema](raw)
}

// crdSchema folds a CRD into one schema: its names and scope are keywords, and its versions are properties.
func crdSchema(t *testing.T, crd schema) schema {
	t.Helper()
	spec, versions := as[schema](crd["spec"]), map[string]schema{}
	for _, version := range as[[]schema](spec["versions"]) {
		s := as[schema](as[schema](version["schema"])["openAPIV3Schema"])
		for _, keyword := range []string{"served", "storage", "subresources", "selectableFields"} {
			s[keyword] = version[keyword]
		}
		versions[as[string](version["name"])] = s
	}
	folded := as[schema](spec["names"])
	folded["group"], folded["scope"], folded["properties"] = spec["group"], spec["scope"], encode(t, versions)
	return folded
}

// TestSchemas compares the CRDs and the schema of the chart's values with those of each release.
func TestSchemas(t *testing.T) {
	for _, release := range frozen.Releases(t) {
		t.Run(release.Version, func(t *testing.T) { compareSchemas(t, release) })
	}
}

func compareSchemas(t *testing.T, release frozen.Release) {
	read := func(path string) []byte {
		raw, err := os.ReadFile(path)
		must(t, err)
		return raw
	}
	released := release.Checkout(t, "charts", "config/crd")
	both := func(path string) (old, next schema) {
		return parseSchema(t, read(released+"/"+path)), parseSchema(t, read(root+"/"+path))
	}
	old, next := both("charts/quorate/values.schema.json")
	found := breaking("values", old, next)
	for _, kind := range []string{"clusters", "nodes", "quorumconfigs", "resourcegroups", "resources"} {
		old, next := both("config/crd/bases/quorate.io_" + kind + ".yaml")
		found = append(found, breaking(kind, crdSchema(t, old), crdSchema(t, next))...)
	}
	list := "reviewed/" + release.Version + ".txt"
	reviewed := slices.DeleteFunc(strings.Split(string(read(list)), "\n"), func(line string) bool {
		return line == "" || line[0] == '#'
	})
	if unreviewed := extra("\n", found, reviewed); len(unreviewed) > 0 {
		t.Errorf("these changes may break users of the release; undo them, or justify them in %s:%s", list, strings.Join(unreviewed, ""))
	}
	for _, stale := range extra(list+" lists a change that does not exist:", reviewed, found) {
		t.Error(stale)
	}
}

func TestBreakingChanges(t *testing.T) {
	const path = "resources.v1alpha1.spec"
	for _, tc := range []struct{ old, next, want string }{
		{"properties: {a: {}}", "properties: {a: {description: x}, b: {required: [c]}}", ""},
		{"{maxLength: 1, minimum: 1, enum: [a], pattern: a, required: [a]}", "{maxLength: 2, minimum: 0, enum: [a, b]}", ""},
		{"x-kubernetes-validations: [{rule: a}]", "x-kubernetes-validations: [{rule: a, message: b}]", ""},
		{"x-kubernetes-validations: [{rule: a}]", "x-kubernetes-validations: [{rule: b}]", ": new rule b"},
		{"properties: {a: {}}", "properties: {b: {}}", ".a: removed"},
		{"{}", "properties: {a: {default: 1}}", ".a: a new default restarts running resources"},
		{"items: {type: string}", "items: {type: integer}", `[]: type is now ["integer"]`},
		{"{}", "required: [a]", `: requires "a"`},
		{"enum: [a, b]", "enum: [a]", `: enum lacks "b"`},
		{"{}", "enum: [a]", `: enum is now [["a"]]`},
		{"{}", "maxItems: 9", ": maxItems is now [9]"},
		{"minimum: 0", "minimum: 1", ": minimum is now [1]"},
		{"default: 1", "{}", ": default is now []"},
	} {
		got := strings.Join(breaking(path, parseSchema(t, []byte(tc.old)), parseSchema(t, []byte(tc.next))), "; ")
		if strings.TrimPrefix(got, path) != tc.want {
			t.Errorf("from %s to %s: %q, want %q", tc.old, tc.next, got, tc.want)
		}
	}
}
