// Package plural formats counts for messages.
package plural

import (
	"strconv"
	"strings"
)

// Count returns n and a regular noun, which gets an "s" unless n is 1.
func Count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return strconv.Itoa(n) + " " + noun + "s"
}

// List joins names as in a sentence: "a, b and c".
func List(names []string) string {
	last := len(names) - 1
	if last < 1 {
		return strings.Join(names, "")
	}
	return strings.Join(names[:last], ", ") + " and " + names[last]
}

// Clause returns a List, followed by the words that agree with its number: "a stays" or "a and b stay".
func Clause(names []string, one, several string) string {
	if len(names) == 1 {
		return names[0] + " " + one
	}
	return List(names) + " " + several
}
