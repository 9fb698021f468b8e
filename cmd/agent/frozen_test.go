package main

import (
	"testing"

	"github.com/quorate/quorate/internal/testsupport/frozen"
	"github.com/quorate/quorate/pkg/audit/collect"
)

// The other commands print status.json or a reply of the local socket, which have samples of their own.
func TestFrozenOutput(t *testing.T) {
	frozen.JSON[ended](t, "cli/agent-request.json")
	frozen.JSON[collect.LocalReport](t, "cli/agent-audit.json")
}
