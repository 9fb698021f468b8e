package swap

import (
	"testing"

	"github.com/quorate/quorate/internal/testsupport/frozen"
)

// test/compat has the samples of whole witnesses.
func TestFrozenDocument(t *testing.T) { frozen.JSON[document](t, "witness/document.json") }
