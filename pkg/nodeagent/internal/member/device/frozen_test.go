package device

import (
	"testing"

	"github.com/quorate/quorate/internal/testsupport/frozen"
)

func TestFrozenEnvelope(t *testing.T) {
	frozen.Versioned[envelope](t, "arbiter/envelope.json", envelopeFormat)
}
