package structure

import (
	"os"
	"regexp"
	"testing"
)

var manualLink = regexp.MustCompile("manual\\.URL\\s*\\+\\s*[\"`]([a-z/-]+\\.md)(?:#([a-z0-9-]+))?")

// TestMessageLinks follows the links to the manual in help texts and messages.
func TestMessageLinks(t *testing.T) {
	links := 0
	for path, text := range readSources(t) {
		for _, link := range manualLink.FindAllStringSubmatch(text, -1) {
			links++
			page, anchor := root+"/docs/"+link[1], link[2]
			if _, err := os.Stat(page); err != nil {
				t.Errorf("%s: %v", path, err)
			} else if anchor != "" && !hasHeading(t, page, anchor) {
				t.Errorf("%s: %s has no heading for #%s", path, page, anchor)
			}
		}
	}
	if links == 0 {
		t.Error("no links were found")
	}
}
