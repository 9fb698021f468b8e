// Package repairtest plays the administrator in tests that run in a network namespace of their own.
package repairtest

import (
	"context"
	"fmt"
	"os/exec"
	"testing"
)

// Shell scripts that save the ruleset and load it again.
const (
	ReloadSaved = `saved=$(nft list ruleset); printf 'flush ruleset\n%s\n' "$saved" | nft -f -`
	AppendSaved = `saved=$(nft list ruleset); printf '%s\n' "$saved" | nft -f -`
)

// Shell runs a script in the calling thread's network namespace.
func Shell(script string) error {
	if out, err := exec.CommandContext(context.Background(), "sh", "-ec", script).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%.3000s", script, err, out)
	}
	return nil
}

// BothWays runs a test with pinned tables, and without as on a kernel before 5.12.
func BothWays(t *testing.T, test func(t *testing.T, pin bool)) {
	t.Helper()
	t.Run("pinned", func(t *testing.T) { test(t, true) })
	t.Run("unpinned", func(t *testing.T) { test(t, false) })
}
