//go:build mutation

package cluster

import (
	"testing"

	"github.com/quorate/quorate/pkg/lifecycle"
)

// An unprotected process that is frozen instead of stopped is still there when its successor starts.
func TestMutantFreezesEverything(t *testing.T) {
	c, err := mixedCluster()
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	lifecycle.Disabled = lifecycle.RuleProtected
	defer func() { lifecycle.Disabled = "" }()
	c.nodes[2].ioHung = true // or a disk would reveal the takeover
	if err := outage(c, "isolate"); err == nil || Invariant(c.Err()) != "S1" {
		t.Fatalf("want a violation of S1, got %v", err)
	}
}
