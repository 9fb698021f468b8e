package manifest

import (
	"strings"
	"testing"
)

func TestOversizedObject(t *testing.T) {
	long := strings.Repeat("items metadata ", maxObjectSize/14)
	plain := strings.Repeat("x", maxObjectSize)
	for name, text := range map[string]string{
		"words of a list": "kind: Resource\nitems: " + long,
		"item of a list":  "kind: List\nitems:\n- metadata: {}\n  spec: " + plain,
		"JSON":            `{"kind": "List", "items": [{"spec": "` + plain + `"}]}`,
	} {
		source := Source{Name: name, Content: []byte(text)}
		if _, refusal := decodeAll([]Source{source}); refusal == nil || refusal.Message != oversized {
			t.Errorf("%s: %v", name, refusal)
		}
		source.Discovered = true
		if set, problems := Read([]Source{source}, Options{}); len(problems) > 0 || set.Counts().SkippedFiles != 1 {
			t.Errorf("%s: an unrelated file in a directory is not skipped: %v", name, problems)
		}
	}
	items := "items:\n" + strings.Repeat("- metadata: {}\n  spec: "+plain[:1<<20]+"\n", 17)
	for _, kind := range []string{"kind: List", `"kind": "ResourceList"`} {
		if refusal := new(budget).charge(&document{file: &file{}, text: []byte(items + kind)}); refusal != nil {
			t.Errorf("a long list with %s: %v", kind, refusal)
		}
	}
}

func TestRefusalsStateTheirLimit(t *testing.T) {
	const depth = 2_000_000
	for want, text := range map[string]string{
		"limit of 4 MiB":     aGroup + "  description: " + strings.Repeat("x", 15_000_000),
		"max depth of 10000": `{"spec": ` + strings.Repeat("[", depth) + strings.Repeat("]", depth) + "}",
	} {
		if _, err := Decode([]byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
