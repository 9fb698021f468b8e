package selffence

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/runstate"
	"github.com/quorate/quorate/test/vm/machine"
)

// countdown prints the timeouts of the driver and the guardian, stops the guardian, and prints the uptime until the reset.
const countdown = `
echo "$(cat $timeout) $(sed 's/.*"timeout":\([0-9]*\).*/\1/' /run/quorate/guardian.json)"
kill -STOP $guardian
for i in $(seq 600); do read -r uptime rest </proc/uptime; echo $uptime; sleep 0.1; done
`

// TestIntelWatchdog: iTCO_wdt refuses the 1 s that selfFence.timeout asks for, and the ICH9 resets only at its second expiry. The
// guardian arms it, feeds it in time, and reports a timeout that covers the real reset.
func TestIntelWatchdog(t *testing.T) {
	spec := machine.Spec{IntelChipset: true, Script: "trigger=''; modprobe lpc_ich; modprobe iTCO_wdt"}
	resetsInTime(t, spec, "/sys/class/watchdog/watchdog0/timeout", 3, machine.Watchdog)
}

// resetsInTime checks the watchdog whose driver the script loads, and which shows its timeout in a file.
func resetsInTime(t *testing.T, spec machine.Spec, timeoutFile string, seconds float64, end machine.End) {
	spec.Dir = os.Getenv("QUORATE_VM")
	spec.Script += guardian + "sleep 8; timeout=" + timeoutFile + countdown
	spec.Files = map[string]string{"quorate-agent": filepath.Join(os.Getenv("QUORATE_BIN"), "quorate-agent")}
	if spec.Dir == "" {
		t.Skip("starts emulated machines: run make test-vm")
	}
	t.Parallel()
	lease, err := runstate.Lease{KeepingUntil: forever, Generation: 1, Active: true, SelfFence: time.Second}.Marshal()
	if err != nil {
		t.Fatal(err)
	}
	for name, content := range map[string][]byte{"lease": lease, "guard.json": []byte(`{"watchdogDevice":"/dev/watchdog0"}`)} {
		spec.Files[name] = filepath.Join(t.TempDir(), name)
		if err := os.WriteFile(spec.Files[name], content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	var output bytes.Buffer
	spec.Output = &output
	result, err := machine.Run(t.Context(), spec)
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(output.String(), "\n")
	if result.End != end || len(lines) < 3 {
		t.Fatalf("the guest %s after printing %q\n%v", result.End, lines, result.Err())
	}
	var driver, stopped, last float64
	var reported time.Duration
	// The reset may have cut the last line.
	if _, err := fmt.Sscan(strings.Join([]string{lines[0], lines[1], lines[len(lines)-2]}, " "), &driver, &reported, &stopped, &last); err != nil {
		t.Fatalf("%q: %v", lines, err)
	}
	t.Logf("the driver reports %v s and the guardian %s; the guest ran for %.1f s after the guardian stopped", driver, reported, last-stopped)
	if driver != seconds || last-stopped > reported.Seconds() {
		t.Errorf("want a timeout of %v s in the driver, and the reset within the guardian's", seconds)
	}
}
