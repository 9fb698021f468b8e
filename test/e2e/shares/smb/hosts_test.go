package smb

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/fileserver"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

// TestValidateNamesTheHostsOwnServer starts smbd as the distribution does, on all addresses of the standby host.
func TestValidateNamesTheHostsOwnServer(t *testing.T) {
	const standby, dir = "node-c", "/run/own-smbd"
	ctx := begin(t)
	_, err := bed.Exec(ctx, standby, "sh", "-ec", `mkdir "$0"; cd "$0"; echo '[global]' >smb.conf
		for key in 'private dir' 'ncalrpc dir' 'state directory' 'cache directory' 'lock directory' 'pid directory'; do echo "$key = $0"; done >>smb.conf
		smbd -s "$0/smb.conf" -l "$0" </dev/null >/dev/null 2>&1`, dir)
	must(t, err)
	await := func(reported bool) {
		t.Helper()
		must(t, observe.Wait(ctx, beside.Recovery, fmt.Sprint("validate reports the port: ", reported), func(ctx context.Context) (bool, string, error) {
			program := filepath.Join(os.Getenv("QUORATE_BIN"), "kubectl-quorate")
			out, _ := exec.CommandContext(ctx, program, "validate", "--kubeconfig", bed.Kubeconfig()).CombinedOutput()
			found := strings.Contains(string(out), ":445") && strings.Contains(string(out), standby)
			return found == reported, string(out), nil
		}))
	}
	await(true)
	_, err = bed.Exec(ctx, standby, "sh", "-ec", `kill $(cat "$0/smbd.pid")`, dir)
	must(t, err)
	await(false)
}

func TestSessionSurvivesABlackout(t *testing.T) {
	ctx := begin(t)
	connected := connect(t, ctx, alice, files, "docs", "docs")
	owner, err := servers.Owner(ctx, files)
	must(t, err)
	freezes := func() int {
		log, err := os.ReadFile(bed.LogFile(owner, "agent"))
		must(t, err)
		return strings.Count(string(log), "All groups are frozen or stopped")
	}
	before := freezes()
	for _, host := range bed.Hosts[1:] {
		must(t, bed.Cut(ctx, lab.Link{A: host, B: "all"}))
	}
	must(t, observe.Wait(ctx, beside.Recovery, owner+" has frozen its groups", func(context.Context) (bool, string, error) {
		return freezes() > before, "", nil
	}))
	must(t, bed.HealAll(ctx))
	must(t, bed.Cluster.WaitNodes(ctx, fileserver.Timeout, v1alpha1.NodeUp, bed.Hosts...))
	connected.works(t, ctx)
}

// TestSessionSurvivesAStoragePause stops the array for longer than a health check waits, while a client's request is in progress.
func TestSessionSurvivesAStoragePause(t *testing.T) {
	const pause = 18 * time.Second
	ctx := begin(t)
	r := newShare(files, "paused", nil)
	r.Spec.LooksAliveInterval, r.Spec.IsAliveInterval = everySecond, everySecond
	must(t, servers.Add(ctx, r))
	connected := connect(t, ctx, alice, files, "paused", "paused")
	for _, host := range files.Owners {
		must(t, bed.DiskHang(ctx, host, files.Disk))
	}
	_, err := fmt.Fprintln(connected.input, "mkdir during")
	must(t, err)
	time.Sleep(pause)
	for _, host := range files.Owners {
		must(t, bed.DiskHeal(ctx, host, files.Disk))
	}
	connected.works(t, ctx)
	shell(t, ctx, files, "test -d paused/during")
}
