package disk

import (
	"testing"

	"github.com/quorate/quorate/internal/testsupport/frozen"
)

// test/compat has the sample of a whole disk.
func TestFrozenStateHeader(t *testing.T) {
	frozen.JSON[stateHeader](t, "witness/disk-state-header.json")
}
