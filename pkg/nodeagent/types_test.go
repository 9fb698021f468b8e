package nodeagent

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/pkg/addressguard"
	"github.com/quorate/quorate/pkg/runstate"
)

// test/structure compares the descriptors with the API's enum.
func TestEveryTypeIsRegistered(t *testing.T) {
	registered := Types(addressguard.NewFake(runstate.BootTime), "", nil).Names()
	for _, described := range typespec.Types {
		if !slices.Contains(registered, string(described.Name)) {
			t.Errorf("%s is not registered: add it to Types", described.Name)
		}
	}
	if len(registered) != len(typespec.Types) {
		t.Errorf("%v are registered, but only %d types have a descriptor", registered, len(typespec.Types))
	}
}
