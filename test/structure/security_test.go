package structure

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// TestSecurityPageCoversEveryType requires each type that the API accepts in the first column of a table in SECURITY.md.
func TestSecurityPageCoversEveryType(t *testing.T) {
	page, err := os.ReadFile(root + "/SECURITY.md")
	if err != nil {
		t.Fatal(err)
	}
	enum := regexp.MustCompile(`Enum=(\S+)\ntype ResourceType `).FindStringSubmatch(readSources(t)["api/v1alpha1/resource_types.go"])
	if enum == nil {
		t.Fatal("the values of ResourceType were not found")
	}
	for name := range strings.SplitSeq(enum[1], ";") {
		if !regexp.MustCompile("(?m)^\\|[^|\n]*`" + name + "`").Match(page) {
			t.Errorf("SECURITY.md does not say what access the type %s gives: add a row", name)
		}
	}
}
