package objects

import (
	"testing"

	"github.com/quorate/quorate/internal/pki"
	"github.com/quorate/quorate/internal/testsupport/frozen"
)

func TestFrozenRotation(t *testing.T) {
	frozen.Versioned[pki.Rotation](t, "standalone/ca-rotation.json", pki.RotationFormat)
}
