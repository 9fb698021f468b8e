// Package naming turns the identifiers of another cluster manager into object names.
package naming

import (
	"fmt"
	"strings"
)

// MaxName is the length of the longest object name, a DNS label.
const MaxName = 63

// Label makes a DNS label of an id: lower case, with - for what a label may not have.
func Label(id string) string {
	var b strings.Builder
	for _, r := range strings.ToLower(id) {
		if r >= 'a' && r <= 'z' || r >= '0' && r <= '9' {
			b.WriteRune(r)
		} else if b.Len() > 0 && !strings.HasSuffix(b.String(), "-") {
			b.WriteByte('-')
		}
	}
	name := strings.Trim(b.String()[:min(b.Len(), MaxName)], "-")
	if name == "" {
		return "x"
	}
	return name
}

// Set hands out distinct names. The zero value is ready to use.
type Set struct {
	taken map[string]bool
	// last is the highest suffix tried for each label, so that many equal labels take linear time.
	last map[string]int
}

// Take returns the label of an id, with a numeric suffix if that label is already taken.
func (s *Set) Take(id string) string {
	if s.taken == nil {
		s.taken, s.last = map[string]bool{}, map[string]int{}
	}
	base := Label(id)
	name := base
	for s.taken[name] {
		s.last[base] = max(s.last[base], 1) + 1
		suffix := fmt.Sprintf("-%d", s.last[base])
		name = base[:min(len(base), MaxName-len(suffix))] + suffix
	}
	s.taken[name] = true
	return name
}

// Bounded cuts a text to so many bytes, at a character.
func Bounded(s string, limit int) string {
	if len(s) <= limit {
		return s
	}
	return strings.ToValidUTF8(s[:limit-3], "") + "..."
}
