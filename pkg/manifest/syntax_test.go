package manifest

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"reflect"
	"strings"
	"testing"

	utiljson "k8s.io/apimachinery/pkg/util/json"
	utilyaml "k8s.io/apimachinery/pkg/util/yaml"
)

const (
	aGroup     = "apiVersion: quorate.io/v1alpha1\nkind: ResourceGroup\nmetadata: {name: web}\nspec:\n  clusterName: demo\n"
	aJSONGroup = `{"apiVersion": "quorate.io\/v1alpha1", "kind": "ResourceGroup", "metadata": {"name": "%s"},` + "\n" + `"spec": {"clusterName": "demo"%s}}` + "\n"
)

func jsonGroup(name, more string) string { return fmt.Sprintf(aJSONGroup, name, more) }

func aliases(size, uses int) string {
	return "a: &a " + strings.Repeat("x", size) + "\nb: [" + strings.Repeat("*a, ", uses) + "]\n"
}

var syntaxCases = map[string]struct {
	text    string
	checked int
	// want is a part of the only problem or warning.
	want string
}{
	"JSON stream":              {jsonGroup("a", "") + jsonGroup("b", "") + jsonGroup("c", `, "mode": "x"`), 3, "x.yaml:6: ResourceGroup default/c: spec.mode"},
	"JSON, then YAML":          {jsonGroup("a", "") + "---\n" + aGroup + "  mode: x\n", 2, "x.yaml:9: ResourceGroup default/web: spec.mode"},
	"JSON, then a comment":     {jsonGroup("a", "") + "# end\n", 1, ""},
	"JSON, then a short line":  {jsonGroup("a", "") + "#\n", 1, "x.yaml:3: invalid JSON"},
	"the same with CRLF":       {strings.ReplaceAll(jsonGroup("a", "")+"#\n", "\n", "\r\n"), 1, ""},
	"separator after a brace":  {strings.TrimSpace(jsonGroup("a", "")) + " ---\n" + aGroup + "  mode: x\n", 2, "x.yaml:8: ResourceGroup default/web: spec.mode"},
	"truncated JSON stream":    {jsonGroup("a", "") + jsonGroup("b", "") + `{"kind":`, 2, "x.yaml:5: invalid JSON"},
	"JSON stream as YAML":      {"# c\n{kind: A, apiVersion: v1}\n{kind: B, apiVersion: v1}\n", 0, "kubectl would ignore the text"},
	"JSON key twice":           {jsonGroup("a", `, "clusterName": "b"`), 1, `x.yaml:2: key "clusterName" already set`},
	"JSON surrogates":          {jsonGroup("a", `, "description": "\ud83d\ude00"`), 1, ""},
	"text after the end":       {aGroup + "...\n" + aGroup, 1, "kubectl would ignore the text"},
	"comment after the end":    {aGroup + "...\n# end\n", 1, ""},
	"text after a separator":   {aGroup + "--- x\n", 1, "x.yaml:6: invalid YAML: only a comment"},
	"merged key overridden":    {aGroup + "  <<: {priority: 7}\n  priority: 1000\n", 1, ""},
	"merge after the key wins": {aGroup + "  priority: 1000\n  <<: {priority: 7}\n", 1, "spec.priority: Unsupported value: 7"},
	"YAML 1.1 integer":         {aGroup + "  priority: 1_000\n", 1, ""},
	"whole float":              {aGroup + "  priority: 1e3\n", 1, ""},
	"date":                     {aGroup + "  description: 2026-01-02\n", 1, ""},
	"typed list":               {"apiVersion: quorate.io/v1alpha1\nkind: ResourceGroupList\nitems: [{metadata: {name: a}, spec: {clusterName: b}}]\n", 1, ""},
	"empty list":               {"apiVersion: quorate.io/v1alpha1\nkind: NodeList\nitems:\n", 0, ""},
	"List without items":       {"apiVersion: v1\nkind: List\n", 0, "items: must be a list"},
	"nested List":              {"apiVersion: v1\nkind: List\nitems: [{apiVersion: v1, kind: List, items: []}]\n", 0, "a list inside a list"},
	"Kubernetes Node":          {"apiVersion: v1\nkind: Node\nspec: {unschedulable: true}\n", 0, ""},
	"another Cluster":          {"apiVersion: cluster.x-k8s.io/v1beta1\nkind: Cluster\n", 0, ""},
	"wrong domain":             {strings.Replace(aGroup, ".io", ".example.com", 1), 1, "not a supported API version"},
	"numeric label":            {strings.Replace(aGroup, "web}", "web, labels: {a: 1}}", 1), 1, "metadata.labels: must be a string"},
	"invalid status":           {aGroup + "status: {state: 7}\n", 1, "the status is invalid"},
	"Latin-1":                  {aGroup + "  description: caf\xe9\n", 1, "x.yaml:6: the text is not valid UTF-8"},
	"CR alone":                 {strings.ReplaceAll(aGroup+"---\n", "\n", "\r"), 1, "lines end in CR alone"},
	"last line of 4096 bytes":  {aGroup + fmt.Sprintf("%-4096s", "  priority: 1000"), 1, "x.yaml:6: kubectl drops a last line"},
	"zero bytes":               {strings.Repeat("\x00", 8192), 0, "the file is binary"},
	"alias in its anchor":      {"a: &a [*a]\n", 0, "the aliases expand"},
}

func TestSyntax(t *testing.T) {
	for name, tc := range syntaxCases {
		set, problems := read(t, tc.text, Options{})
		problems = append(problems, set.Warnings()...)
		if set.Counts().Checked != tc.checked || len(problems) != min(len(tc.want), 1) || !strings.Contains(fmt.Sprint(problems), tc.want) {
			t.Errorf("%s: %d objects and %v; want %d and %q", name, set.Counts().Checked, problems, tc.checked, tc.want)
		}
	}
}

func TestLimits(t *testing.T) {
	nested := "a0: &a0 x\n"
	for i := range 40 {
		nested += fmt.Sprintf("a%d: &a%[1]d [*a%d, *a%[2]d, *a%[2]d, *a%[2]d]\n", i+1, i)
	}
	for name, tc := range map[string]struct{ text, want string }{
		"one large anchor":          {aliases(200_000, 10_000), "x.yaml:8: the aliases expand to more than the limit of 16 MiB"},
		"nested anchors":            {nested, "the aliases expand"},
		"aliases of many documents": {strings.Repeat(aliases(10_000, 100)+"---\n", 20), "the aliases expand"},
		"values":                    {strings.Repeat("[", maxValues+1), "the limit of 4000000 values"},
	} {
		set, problems := read(t, aGroup+"---\n"+tc.text, Options{})
		if len(problems) != 1 || !strings.Contains(problems[0].String(), tc.want) || set.Counts().Checked > 0 {
			t.Errorf("%s: %v, %+v", name, problems, set.Counts())
		}
	}
	if p := (&budget{documents: maxDocuments}).charge(&document{file: &file{}}); p == nil {
		t.Error("one document too many was accepted")
	}
	if CheckSize(MaxFileSize, MaxTotalSize) != nil || CheckSize(MaxFileSize+1, 0) == nil || CheckSize(0, MaxTotalSize+1) == nil {
		t.Error("the size limits are not exact")
	}
	text := aGroup
	for i := range 3 * maxProblems {
		text += fmt.Sprintf("  field%d: 1\n", i)
	}
	if _, problems := read(t, text, Options{}); len(problems) != maxProblems+1 || !strings.Contains(fmt.Sprint(problems), "200 more errors") {
		t.Errorf("%d problems of one object", len(problems))
	}
}

// A file that was found in a directory may be anything, unless it is meant for this API.
func TestDiscovered(t *testing.T) {
	for text, wrong := range map[string]bool{
		"replicas: 1\n": false, "[1]": false, "a: {{ .Values.a }}: b\n": false, "\x00": false, "apiVersion: v2\nname: chart\n": false,
		"run: 'echo apiVersion: quorate.io/v1alpha1'\n": false,
		aGroup + "  a: [\n":                             true, aGroup + "---\n  priority: 0\n": true, "kind: Resource\n": true, "apiVersion: quorate.io/v1alpha1\n": true,
		strings.Join(strings.Split(aGroup, ""), "\x00"): true,

		"[" + jsonGroup("a", "") + "]": true, `{"kind": "List", "items": [` + jsonGroup("a", "") + "]}": true,
	} {
		set, problems := Read([]Source{{Content: []byte(text), Discovered: true}}, Options{})
		if skipped := set.Counts().SkippedFiles == 1; wrong != (len(problems) > 0) || skipped == wrong {
			t.Errorf("%q: %v, %+v", text, problems, set.Counts())
		}
	}
}

// An object that cannot be converted is not also reported as missing.
func TestOneMistakeOneProblem(t *testing.T) {
	for _, edit := range [][2]string{
		{"metadata: {name: web}", "metadata: {name: web, labels: []}"},
		{"- apiVersion: quorate.io/v1alpha1", "- apiVersion: v1alpha1"},
		{"metadata: {name: demo}\nspec:", "metadata: {name: demo}\nspec:\n  description: 1"},
	} {
		set, problems := read(t, strings.Replace(good, edit[0], edit[1], 1), Options{})
		errs, warnings := set.Check(set.Objects("demo", true))
		if len(problems) != 1 || len(errs)+len(warnings) > 0 {
			t.Errorf("%q: %v %v %v", edit[1], problems, errs, warnings)
		}
	}
}

// FuzzRead requires that any text is read or refused, that problems are in its lines, and that the values are those of kubectl's decoder.
func FuzzRead(f *testing.F) {
	for _, text := range []string{good, "", "---\n", "{", "kind: List\napiVersion: v1\nitems: [1, {}]\n", "apiVersion: quorate.io/v1alpha1\nkind: Node\nmetadata: 7\nspec: x\n"} {
		f.Add([]byte(text))
	}
	for _, tc := range syntaxCases {
		f.Add([]byte(tc.text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		set, wrong := Read([]Source{{Name: "x", Content: text}}, Options{})
		lines := strings.Count(string(text), "\n") + strings.Count(string(text), "\r") + 1
		for _, p := range wrong {
			if p.Message == "" || p.Line < 0 || p.Line > lines+1 {
				t.Errorf("problem %+v of a text of %d lines", p, lines)
			}
		}
		for _, cluster := range set.Clusters() {
			set.Check(set.Objects(cluster, true))
		}
		if len(set.Warnings()) == 0 {
			compareWithKubectl(t, text)
		}
	})
}

// Tries every short text, alone and after a JSON value, where kubectl changes to YAML.
func TestShortTexts(t *testing.T) {
	var extend func(text string, parts int)
	extend = func(text string, parts int) {
		compareWithKubectl(t, []byte(text))
		if parts == 0 || t.Failed() {
			return
		}
		for _, part := range []string{" ", "\t", "\n", "\r\n", "\u00a0", "\ufffd", "#", "a", "b: 1\n", "b: |\n", "---", "{}", "{c}"} {
			extend(text+part, parts-1)
		}
	}
	extend("{}", 4)
	extend("", 3)
}

// compareWithKubectl requires that kubectl's decoder reads the same values from a text that Decode accepts.
func compareWithKubectl(t *testing.T, text []byte) {
	t.Helper()
	normal := &file{Source: Source{Content: text}}
	if values, err := Decode(text); err == nil && normal.normalize() == nil {
		given := string(normal.Content)
		if strings.ReplaceAll(string(text), "\r\n", "\n") == given {
			given = string(text) // kubectl converts only the encoding before it decodes
		}
		if want, err := decodeAsKubectl(given); err != nil || !reflect.DeepEqual(values, want) {
			t.Errorf("%q: got %#v, and kubectl's decoder %#v, %v", text, values, want, err)
		}
	}
}

func decodeAsKubectl(text string) (values []any, err error) {
	for decoder := utilyaml.NewYAMLOrJSONDecoder(strings.NewReader(text), kubectlBuffer); ; {
		var raw json.RawMessage
		if err := decoder.Decode(&raw); errors.Is(err, io.EOF) {
			return values, nil
		} else if err != nil {
			return nil, err
		}
		var value any
		if len(raw) > 0 {
			if err := utiljson.Unmarshal(raw, &value); err != nil {
				return nil, err
			}
		}
		if value != nil {
			values = append(values, value)
		}
	}
}
