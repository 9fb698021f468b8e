package replicas

import (
	"fmt"
	"slices"
	"strings"
)

// Names is a value of synchronous_standby_names that waits for all of its standbys.
//
// Each WAL sender releases commits by its own copy of the setting, and reloads it in its own time. The only visible trace of that copy
// is the sender's priority: its position in the list. Padding moves the positions at each change, so that a priority proves a reload.
type Names struct {
	Required []string `json:"required,omitempty"`
	// Padding is the number of entries before the first standby. They match no node.
	Padding int `json:"padding,omitempty"`
	// Minimum is the least number of standbys to wait for. Entries that match no node stand for the missing ones.
	Minimum int `json:"minimum,omitempty"`
}

// Count is the number of standbys that a commit waits for.
func (n Names) Count() int { return max(len(n.Required), n.Minimum) }

func (n Names) String() string {
	if n.Count() == 0 {
		return ""
	}
	nobody := []string{"-"}
	entries := slices.Concat(slices.Repeat(nobody, n.Padding), n.Required, slices.Repeat(nobody, n.Count()-len(n.Required)))
	return fmt.Sprintf(`FIRST %d ("%s")`, n.Count(), strings.Join(entries, `", "`))
}

func (n Names) priority(node string) int {
	i := slices.Index(n.Required, node)
	if i < 0 {
		return 0
	}
	return n.Padding + i + 1
}

// Next returns the value that waits for required. Every standby gets a priority that it has neither in n nor among senders.
func (n Names) Next(required []string, senders []Sender) Names {
	if slices.Equal(n.Required, required) {
		return n
	}
	for next := (Names{Required: required, Minimum: n.Minimum}); ; next.Padding++ {
		if !slices.ContainsFunc(required, func(node string) bool {
			p := next.priority(node)
			return p == n.priority(node) || slices.ContainsFunc(senders, func(s Sender) bool { return s.Node == node && s.Priority == p })
		}) {
			return next
		}
	}
}

// LoadedBy reports whether all of these WAL senders have loaded the value.
func (n Names) LoadedBy(senders []Sender) bool {
	return !slices.ContainsFunc(senders, func(s Sender) bool { return s.Priority != n.priority(s.Node) })
}
