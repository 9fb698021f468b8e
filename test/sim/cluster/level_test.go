package cluster

import (
	"testing"

	"github.com/quorate/quorate/pkg/version"
)

// The controllers set the functional level, so the storms reach both levels only as long as these clusters do.
func TestFunctionalLevels(t *testing.T) {
	for level1, want := range map[bool]int32{true: 1, false: version.Level} {
		c := New(Options{Seed: 1, Level1: level1})
		t.Cleanup(c.Close)
		if err := c.settle("after the start", settleLimit); err != nil {
			t.Fatal(err)
		}
		if got := c.nodes[0].settings.FunctionalLevel; got != want {
			t.Errorf("the agents are at level %d, want %d", got, want)
		}
	}
}
