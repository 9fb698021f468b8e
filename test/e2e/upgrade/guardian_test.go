package upgrade

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/runstate"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/vm/machine"
)

// wantNewGuardian waits until the only guardian of the host has the new version.
func wantNewGuardian(c *e2etest.Test, host string) {
	c.Helper()
	c.Await(host+" has the new guardian", func(ctx context.Context) (bool, string, error) {
		var status runstate.GuardStatus
		raw, readErr := c.Exec(ctx, host, "cat", "/run/quorate/guardian.json")
		pids, listErr := c.Exec(ctx, host, "pgrep", "-f", "^quorate-agent guardian")
		err := errors.Join(readErr, listErr, json.Unmarshal([]byte(raw), &status))
		return status.Version == newer.version && strings.TrimSpace(pids) == strconv.Itoa(status.PID), raw + ", processes " + pids, err
	})
}

// guardianStops stops the agent of a site's host. The guardian must stop the group, whichever release wrote its records.
func guardianStops(c *e2etest.Test, s beside.Site) {
	c.Helper()
	c.Must(c.StopProcess(c.Ctx, s.Home, "agent"))
	c.Served(s, s.Home)
	c.NothingOn(c.T, c.Ctx, s.Home, s)
	c.Must(c.StartProcess(c.Ctx, s.Home, "agent"))
	c.AwaitOnline(s.Group, s.Home)
}

// handoverScript replaces the released guardian while it feeds the device, and then outlasts the device's timeout.
// The kernel logs "watchdog did not stop" when an armed device is closed.
const handoverScript = `
modprobe i6300esb
mkdir -p /run/quorate
cp lease guard.json /run/quorate/
chmod +x old new
start() {
  "$@" --sysrq-trigger '' 2>>log &
  guardian=$!
  for i in $(seq 240); do
    grep -qs "\"pid\":$guardian,.*\"watchdog\":\"/dev/watchdog0\"" /run/quorate/guardian.json && return
    sleep 1
  done
  cat log
  exit 1
}
start ./old guardian
old=$guardian
flock -s /run/quorate/guardian.pid touch released &
start ./new guardian --replace 2>>log
wait $old 2>>log
sleep 13
[ ! -e released ] || echo "the lock was released"
dmesg | grep 'watchdog did not stop'
echo replaced
`

// TestGuardianHandoverWithWatchdog runs in the emulated guest, because the lab's hosts have no watchdog device.
func TestGuardianHandoverWithWatchdog(t *testing.T) { fromEachRelease(t, guardianHandover, agent) }

func guardianHandover(t *testing.T) {
	dir := t.TempDir()
	active, err := runstate.Lease{KeepingUntil: time.Hour, Generation: 1, Active: true, SelfFence: 10 * time.Second}.Marshal()
	beside.Must(t, errors.Join(err, os.WriteFile(dir+"/lease", active, 0o600),
		runstate.WriteGuardConfig(dir, runstate.GuardConfig{WatchdogDevice: "/dev/watchdog0"})))
	files := map[string]string{
		"old": filepath.Join(older.bin, agent), "new": filepath.Join(newer.bin, agent), "lease": dir + "/lease", "guard.json": dir + "/guard.json",
	}
	for name, tc := range map[string]struct {
		then string
		want machine.End
	}{
		"a hung successor resets the host":  {"kill -STOP $guardian; sleep 60", machine.Watchdog},
		"SIGTERM disarms when nothing runs": {"kill $guardian; wait $guardian; sleep 15", machine.Exited},
	} {
		t.Run(name, func(t *testing.T) {
			var output bytes.Buffer
			result, err := machine.Run(t.Context(), machine.Spec{
				Dir: filepath.Join(newer.bin, "vm"), Files: files, Script: handoverScript + tc.then, WatchdogDevice: true, Output: &output,
			})
			beside.Must(t, err)
			if result.End != tc.want || strings.TrimSpace(output.String()) != "replaced" {
				t.Errorf("the guest's end is %q, want %q; it printed %q\n%v", result.End, tc.want, &output, result.Err())
			}
		})
	}
}
