package e2etest

import (
	"os"
	"strconv"
	"testing"
)

// Count returns the positive number in an environment variable, or the default if the variable is empty.
func Count(t testing.TB, variable string, byDefault int) int {
	t.Helper()
	text := os.Getenv(variable)
	if text == "" {
		return byDefault
	}

	n, err := strconv.Atoi(text)
	if err != nil || n < 1 {
		t.Fatalf("%s=%q: use a positive number, such as %d", variable, text, byDefault)
	}
	return n
}
