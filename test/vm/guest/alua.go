package guest

import (
	"strconv"
	"testing"
)

// ALUAState is the asymmetric access state of a LUN's target ports, by its SPC-4 number.
type ALUAState int

// The states that tests use.
const (
	// ALUAActive serves all commands.
	ALUAActive ALUAState = 0
	// ALUAStandby serves reservation commands, but no reads or writes.
	ALUAStandby ALUAState = 2
	// ALUATransitioning is a controller failover. The target refuses I/O and reservation commands with the sense code 02/04/0a.
	ALUATransitioning ALUAState = 15
)

// SetALUA changes the access state of all paths to the LUN. The LUN is active again when the test ends.
func (l *LUN) SetALUA(t testing.TB, state ALUAState) {
	t.Helper()
	const attribute = "alua/default_tg_pt_gp/alua_access_state"
	put(t, strconv.Itoa(int(state)), l.Backstore, attribute)
	takeDown(t, writing(strconv.Itoa(int(ALUAActive)), l.Backstore, attribute))
}
