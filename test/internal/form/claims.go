package form

import (
	"regexp"
	"strings"
)

var claim = regexp.MustCompile(`(?m)^Tested on: .+`)

// Claimed returns the forms that a page of the manual names in its line "Tested on:", and whether it has that line.
func Claimed(page string) (forms []string, stated bool) {
	line := strings.ToLower(claim.FindString(page))
	for _, name := range []string{Standalone, Helm} {
		if strings.Contains(line, name) {
			forms = append(forms, name)
		}
	}
	return forms, line != ""
}
