package selffence

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/vm/machine"
)

// loadIPMI gives the driver's only device, /dev/watchdog, the name that the other tests use.
const loadIPMI = "trigger=''; ln -s watchdog /dev/watchdog0; modprobe ipmi_si; modprobe ipmi_watchdog "

func TestIPMIWatchdog(t *testing.T) {
	const parameter = "/sys/module/ipmi_watchdog/parameters/timeout"
	resetsInTime(t, machine.Spec{BMC: true, Script: loadIPMI}, parameter, 5, machine.Reset)
}

func TestIPMIPretimeout(t *testing.T) {
	result, output := run(t, forever, machine.Spec{
		BMC:    true,
		Script: loadIPMI + "timeout=60 pretimeout=20" + guardian + "cat /sys/module/ipmi_watchdog/parameters/timeout",
	}, nil)
	ends(t, result, output, machine.Exited, "25")
}

// After a panic, the driver extends the timeout, by default to 255 s.
func TestIPMIKernelHangs(t *testing.T) {
	result, output := run(t, forever, machine.Spec{
		BMC: true, Limit: 3 * time.Minute,
		Script: loadIPMI + "panic_wdt_timeout=5" + guardian + fed + "echo 0 >/proc/sys/kernel/panic; echo c >/proc/sysrq-trigger",
	}, nil)
	ends(t, result, output, machine.Panicked, "fed for longer than the timeout")
}

func TestIPMIWithoutAction(t *testing.T) {
	script := loadIPMI + "action=none" + strings.Replace(guardian, "seq 120", "seq 15", 1)
	result, output := run(t, forever, machine.Spec{BMC: true, Script: script}, nil)
	if result.Code != 1 || !strings.Contains(output, "without action=none") {
		t.Errorf("want the device refused, got %s and %q", result.End, output)
	}
}
