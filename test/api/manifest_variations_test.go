package api

import (
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"
	"sigs.k8s.io/yaml"
)

var variationSeeds = flag.Uint64("manifest.seeds", 300, "number of random manifests that are compared with kubectl")

type variation struct{ name, text, differs string }

// metadataVariations are added to an object's metadata.
var metadataVariations = []string{
	"namespace: default", `namespace: ""`, "namespace: null", "namespace: Shop", "namespace: 7", "Namespace: default",
	"labels: {a: b}", "labels: {a: 1}", "labels: {a: yes}", "labels: {a: null}", "annotations: {a: null}",
	"labels: {1: a}", "labels: {a/b/c: d}", "labels: [a]", "labels: null",
	"labels: {a: " + strings.Repeat("x", 64) + "}", "annotations: {a: b c}", "annotations: {a b: c}", "annotations: {a: 1}", "annotations: x",
	"finalizers: [example.com/a]", "finalizers: [a b]", "finalizers: a", "generateName: a-", "generateName: A_", "generation: -1", "generation: x",
	"creationTimestamp: null", "creationTimestamp: soon", "ownerReferences: [{name: a}]", "uid: 7",
	"ownerReferences: [{apiVersion: v1, kind: A, name: a, uid: a}]", "ownerReferences: [{apiVersion: v1, kind: A, name: a, uid: a, x: 1}]",
}

// scalarVariations are written as they are, for the YAML parser to interpret.
var scalarVariations = []string{
	"yes", "Off", "n", `"no"`, "~", `""`, "0", "1_000", "0x3e8", "01750", "0o1750", "1e3", "1000.0", "1.5", "-1", ".inf", "99999999999999999999",
	"1:30", "2026-01-02", "2026-01-02T03:04:05Z", "1d", "90s", "0s", "!!str 7", "!!binary aGk=", "[]", "{}", "[a, a]", "text", "é", "'a''b'", "=",
}

// directedVariations returns the syntax that random edits would not produce.
func directedVariations(t *testing.T, valid string) []variation {
	t.Helper()
	const group = "apiVersion: quorate.io/v1alpha1\nkind: ResourceGroup\nmetadata:\n  name: web\nspec:\n  clusterName: site\n"
	const item = "{metadata: {name: a}, spec: {clusterName: site}}"
	one := toJSON(t, group)
	two := one + "\n" + strings.Replace(one, "web", "db", 1)
	all := []variation{
		{"CR alone", strings.ReplaceAll(valid, "\n", "\r"), "lines end in CR alone"},
		{"Latin-1", group + "  description: caf\xe9\n", "not valid UTF-8"},
		{"last line of 4096 bytes", group + fmt.Sprintf("%-4096s", "  priority: 7"), "kubectl drops a last line"},
		{"text after the end", group + "...\n" + group, "kubectl would ignore"},
		{"comment before a JSON stream", "# c\n" + two, "kubectl would ignore"},
		{"key twice", group + "  clusterName: other\n", "already set"},
		{"JSON key twice", strings.Replace(one, `"spec":{`, `"spec":{"clusterName":"a",`, 1), "already set"},
		{"object twice", group + "---\n" + group, "already defined"},
	}
	for name, text := range map[string]string{
		"separators": "---\n--- # c\n" + group + "---\n\n---", "text after a separator": "--- " + one, "directive": "%YAML 1.1\n---\n" + group,
		"end marker": group + "...\n", "tabs": strings.ReplaceAll(group, "  ", "\t"), "second BOM": "# c\n---\n\ufeff" + group,
		"merge first": group + "  <<: {priority: 7}\n  priority: 1000\n", "merge last": group + "  priority: 1000\n  <<: {priority: 3000}\n",
		"two merges": group + "  <<: [{priority: 0}, {priority: 7}]\n", "unknown anchor": group + "  description: *a\n",
		"JSON, then YAML": strings.Replace(one, "web", "db", 1) + "\n---\n" + group, "JSON stream, then YAML": two + "\n---\n" + group,
		"JSON, then a comment": one + "\n# end\n", "JSON, then a short line": one + "\n#\n", "separator after a brace": strings.Replace(one, "web", "db", 1) + " ---\n" + group,
		"literal block without a line end": group + "  description: |\n    a", "folded block without a line end": group + "  description: >+\n    a\n    ",
		"truncated JSON": two + "\n{", "JSON array": "[" + one + "]", "JSON with a trailing comma": strings.TrimSuffix(one, "}") + ",}",
		"typed list":        "apiVersion: quorate.io/v1alpha1\nkind: ResourceGroupList\nitems: [" + item + "]\n",
		"item without kind": "apiVersion: v1\nkind: List\nitems: [" + item + "]\n", "scalar item": "apiVersion: v1\nkind: List\nitems: [1]\n",
		"empty list": group + "---\napiVersion: v1\nkind: List\nitems: []\n", "list without items": group + "---\napiVersion: v1\nkind: List\n",
		"nested list": "apiVersion: v1\nkind: List\nitems: [{apiVersion: v1, kind: List, items: [" + one + "]}]\n",
		"other API":   group + "---\napiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\n",
		"status":      group + "status: {state: Dancing}\n", "unknown field in the status": group + "status: {mood: good}\n",
		"UTF-16 without BOM": strings.Join(strings.Split(group, ""), "\x00") + "\x00",
	} {
		all = append(all, variation{name: name, text: text})
	}
	for _, version := range []string{"v1", "quorate.io", "quorate.io/v1", "Quorate.io/v1alpha1", "quorate/v1alpha1", "quorate.com/v1alpha1", "apps/v1"} {
		all = append(all, variation{name: version, text: strings.Replace(group, "quorate.io/v1alpha1", version, 1)})
	}
	for _, line := range metadataVariations {
		all = append(all, variation{name: line, text: strings.Replace(group, "metadata:\n", "metadata:\n  "+line+"\n", 1)})
	}
	for _, scalar := range scalarVariations {
		all = append(all, variation{name: "string " + scalar, text: group + "  description: " + scalar + "\n"},
			variation{name: "integer " + scalar, text: group + "  failover: {threshold: " + scalar + "}\n"})
	}
	slices.SortFunc(all, func(a, b variation) int { return strings.Compare(a.name, b.name) })
	return all
}

func toJSON(t *testing.T, text string) string {
	t.Helper()
	converted, err := yaml.YAMLToJSON([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return string(converted)
}

func pick[T any](random *rand.Rand, items []T) T { return items[random.IntN(len(items))] }

// randomVariation edits one object, and saves it with another one in a random layout, line end and encoding.
func randomVariation(t *testing.T, valid string, seed uint64) string {
	t.Helper()
	random := rand.New(rand.NewPCG(seed, 0))
	documents := strings.Split(valid, "---\n")
	random.Shuffle(len(documents), func(i, j int) { documents[i], documents[j] = documents[j], documents[i] })
	text := layOut(t, random, documents[0], edit(t, random, documents[1]))
	text = strings.ReplaceAll(text, "\n", pick(random, []string{"\n", "\r\n"}))
	encoded, err := pick(random, []func(string) (string, error){
		unicode.UTF8.NewEncoder().String, unicode.UTF8BOM.NewEncoder().String,
		unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String, unicode.UTF16(unicode.BigEndian, unicode.UseBOM).NewEncoder().String,
	})(text)
	if err != nil {
		t.Fatal(err)
	}
	return encoded
}

func edit(t *testing.T, random *rand.Rand, document string) string {
	t.Helper()
	var object map[string]any
	if err := yaml.Unmarshal([]byte(document), &object); err != nil {
		t.Fatal(err)
	}
	parent, key := pickField(random, object, "spec")
	metadata := "metadata:\n"
	switch random.IntN(6) {
	case 0:
		delete(parent, key)
	case 1:
		parent[pick(random, []string{key + "s", strings.ToUpper(key)})] = parent[key]
	case 2, 3:
		parent[key] = "SCALAR"
	case 4:
		metadata += "  " + pick(random, metadataVariations) + "\n"
	}
	text, err := yaml.Marshal(object)
	if err != nil {
		t.Fatal(err)
	}
	return strings.NewReplacer("SCALAR", pick(random, scalarVariations), "metadata:\n", metadata).Replace(string(text))
}

// pickField returns the given field, or one below it.
func pickField(random *rand.Rand, parent map[string]any, key string) (map[string]any, string) {
	value := parent[key]
	if items, ok := value.([]any); ok {
		value = pick(random, items)
	}
	if fields, ok := value.(map[string]any); ok && random.IntN(8) > 0 {
		return pickField(random, fields, pick(random, slices.Sorted(maps.Keys(fields))))
	}
	return parent, key
}

func layOut(t *testing.T, random *rand.Rand, first, second string) string {
	t.Helper()
	converted, err := yaml.YAMLToJSON([]byte(second))
	switch layout := random.IntN(4); {
	case layout == 0 && err == nil:
		return strings.ReplaceAll(toJSON(t, first)+"\n"+string(converted), "/", `\/`)
	case layout == 1 && err == nil:
		list, err := json.MarshalIndent(map[string]any{"apiVersion": "v1", "kind": "List", "items": []json.RawMessage{[]byte(toJSON(t, first)), converted}}, "", "\t")
		if err != nil {
			t.Fatal(err)
		}
		return string(list)
	case layout == 2:
		indent := strings.NewReplacer("\n", "\n  ").Replace
		return "apiVersion: v1\nkind: List\nitems:\n- " + indent(first) + "\n- " + indent(second)
	}
	return first + "---\n" + second
}
