package watchdog

import (
	"errors"
	"os"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// longestRequest is the longest timeout that negotiate tries.
	longestRequest = 2 * time.Minute
	// intelTCO is the identity of the driver for the watchdog in Intel chipsets.
	intelTCO = "iTCO_wdt"
	// tcoTick is the resolution of that watchdog, and so the error of each countdown.
	tcoTick = 600 * time.Millisecond
	// ipmi is the identity of the driver for the watchdog in a server's management controller (BMC).
	ipmi = "IPMI"
	// ipmiMinimum allows for a BMC that answers a feed late, because it is busy with other requests.
	ipmiMinimum = 5 * time.Second
)

// ipmiTimeout returns the timeout to request from a BMC. Its pretimeout, which may panic the host, counts back from
// the end.
func ipmiTimeout(wanted, pretimeout time.Duration) time.Duration {
	return max(wanted, ipmiMinimum+pretimeout)
}

// checkIPMIAction refuses a BMC that accepts feeds but does nothing when they stop. Other nodes take an armed watchdog as
// proof that a silent host is down.
func checkIPMIAction() error {
	action, _ := os.ReadFile("/sys/module/ipmi_watchdog/parameters/action")
	if strings.TrimSpace(string(action)) == "none" {
		return errors.New("it would not reset the host: load ipmi_watchdog without action=none")
	}
	return nil
}

// negotiate calls set with the wanted timeout in seconds, and then with longer ones until the driver accepts one. Drivers answer
// EINVAL below their minimum and do not round up: iTCO_wdt needs 3 to 5 s, and wdat_wdt what the firmware says. A driver that
// refuses them all keeps its present timeout.
func negotiate(wanted time.Duration, set func(seconds int) error) error {
	for timeout := wanted; timeout <= max(wanted, longestRequest); timeout += time.Second {
		if err := set(int(timeout / time.Second)); !errors.Is(err, unix.EINVAL) {
			return err
		}
	}
	return nil
}

// latestReset returns the longest time from a feed to the reset, given the timeout that the driver reports.
//
// Intel's TCO timer can reset the host at its second expiry. Linux allows for that only on version 1 of the hardware
// (iTCO_wdt_set_timeout), but the later ICH9 counts twice too. The device does not tell which kind it is.
func latestReset(identity string, reported time.Duration) time.Duration {
	if identity == intelTCO {
		return 2 * (reported + tcoTick)
	}
	return reported
}
