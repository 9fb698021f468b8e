package diagnosis

import (
	"testing"

	"github.com/quorate/quorate/internal/testsupport/frozen"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

func TestFrozenRelay(t *testing.T) { frozen.JSON[state.APIError](t, "wire/"+RelayChannel+".json") }
