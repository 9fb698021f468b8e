package manifest

import (
	"fmt"
	"strings"
	"testing"
)

func TestPastedText(t *testing.T) {
	for text, want := range map[string]string{
		strings.Replace(aGroup, "  ", "\t", 1):           "line 5 is indented with a tab",
		aGroup + "---\n" + aGroup + "\tpriority: 0\n":    "line 12 is indented with a tab",
		aGroup + "  description: |\n\ttext\n":            "line 7 is indented with a tab",
		strings.Replace(aGroup, "  ", "\u00a0\u00a0", 1): "line 5 has a non-breaking space",
		strings.ReplaceAll(aGroup, " ", "\u00a0"):        "line 1 has a non-breaking space",
		aGroup + "  priority:\u00a00\n":                  "line 6 has a non-breaking space",
		aGroup + "  mode: Failover\u200b\n":              "(U+200B)",
		jsonGroup("a", ",\u00a0\"priority\": 0"):         "line 2 has a non-breaking space",
		"```yaml\n" + aGroup + "```\n":                   "line 1 is a Markdown code fence",
		"Apply this\n\n~~~\n" + aGroup + "~~~\n":         "line 3 is a Markdown code fence",
		jsonGroup("a", "") + "```\n":                     "line 3 is a Markdown code fence",
	} {
		for _, discovered := range []bool{false, true} {
			_, problems := Read([]Source{{Content: []byte(text), Discovered: discovered}}, Options{})
			if !strings.Contains(fmt.Sprint(problems), want) {
				t.Errorf("%q, discovered %t: got %v, want %q", text, discovered, problems, want)
			}
		}
	}
}

func TestValuesAreNotBlamed(t *testing.T) {
	for _, value := range []string{"10\u00a0GB", "\"a:\u00a0b\"", "a # b,\u00a0c", "|\n   ```\n\n   \ta:\u00a0b"} {
		for mistake, want := range map[string]string{"": "", "  mode: x\n": "spec.mode", "  mode: @\n": "cannot start any token"} {
			_, problems := read(t, aGroup+"  description: "+value+"\n"+mistake, Options{})
			if len(problems) != min(len(want), 1) || !strings.Contains(fmt.Sprint(problems), want) {
				t.Errorf("%q and %q: %v", value, mistake, problems)
			}
		}
	}
}

func TestTrailingSpaceInAValidDocument(t *testing.T) {
	set, problems := read(t, aGroup+"  description: shop\u00a0\n", Options{})
	if len(problems) > 0 || !strings.Contains(fmt.Sprint(set.Warnings()), "line 6 has a non-breaking space") {
		t.Errorf("errors %v, warnings %v", problems, set.Warnings())
	}
}
