package appsocket

import (
	"testing"

	"github.com/quorate/quorate/internal/testsupport/frozen"
)

func TestFrozenWriters(t *testing.T) { frozen.JSON[Writers](t, "socket/application-writers.json") }
