package contract

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
	"github.com/quorate/quorate/test/vm/machine"
)

// guestOctets end the guests' addresses.
var guestOctets = map[string]string{home: "21", standby: "22"}

const (
	// manager runs on a host of the lab.
	manager = "setsid /opt/quorate/bin/quorate-manager --kubeconfig /opt/quorate/etc/manager.kubeconfig --namespace quorate-system " +
		"--metrics-bind-address 0 --health-probe-bind-address 0 --leader-elect=false >/var/log/manager.log 2>&1 &"

	restartGuestAgent = `old=$(cat /run/agent.pid)
kill $old
while [ "$(cat /run/agent.pid)" = $old ]; do sleep 1; done
until /payload/quorate-agent status; do sleep 3; done`

	scriptSucceeded = "script succeeded\n"
)

// TestGuests runs the table for the types that need SCSI reservations or DRBD. Each node is an emulated guest with a real agent.
func TestGuests(t *testing.T) {
	e2etest.Long(t)
	b := &bed{
		emulated:     true,
		restartAgent: restartGuestAgent,
		intervals:    "{looksAliveInterval: 5s, isAliveInterval: 15s}",
		pause:        3 * time.Second,
		settle:       20 * time.Second,
	}
	hosts := e2etest.UpWithoutCluster(t, lab.Options{Name: "contract", Hosts: 2})
	config, err := hosts.SetupConfig()
	beside.Must(t, err)
	cluster, err := observe.NewForConfig(config, "demo")
	beside.Must(t, err)
	b.Suite = &e2etest.Suite{Bed: &beside.Bed{Lab: hosts, Cluster: cluster}, Timeout: 20 * time.Minute, Patience: 4 * time.Minute}
	c := b.BeginUnaudited(t, "the audit cannot enter the guests")
	c.Kubectl("apply", "-f", clusterFile(t, guestOctets[home], guestOctets[standby], "2s"))
	c.Host(home).Run(manager)
	for _, node := range nodes {
		bootGuest(c, node)
	}
	c.AwaitNodes(v1alpha1.NodeUp, nodes...)
	b.Hosts = nodes
	b.install(c, "wrap /usr/sbin/e2fsck", "")
	b.runTable(t)
}

// bootGuest starts a guest with the credentials of the lab's host of the same name. It runs until the test ends.
func bootGuest(c *e2etest.Test, node string) {
	c.Helper()
	t := c.T
	bin := os.Getenv("QUORATE_BIN")
	dir, err := machine.Find(bin)
	beside.Must(t, err)
	credentials := c.Host(node).Run("cat /opt/quorate/etc/agent.kubeconfig")
	kubeconfig := filepath.Join(t.TempDir(), "kubeconfig")
	beside.Must(t, os.WriteFile(kubeconfig, []byte(credentials), 0o600))
	log, err := os.Create(c.LogFile(node, "agent"))
	beside.Must(t, err)
	spec := machine.Spec{
		Dir:    dir,
		Script: "NODE=" + node + "\n" + read(t, "testdata/guest.sh"),
		Files:  map[string]string{"quorate-agent": filepath.Join(bin, "quorate-agent"), "kubeconfig": kubeconfig},
		Output: log,
		Limit:  time.Hour,
	}
	for i, network := range []string{"hb", "lan", "mgmt"} {
		tap, err := c.Tap(network)
		beside.Must(t, err)
		t.Cleanup(func() { _ = tap.Close() })
		spec.NICs = append(spec.NICs, machine.NIC{Tap: tap, Address: netip.MustParsePrefix(fmt.Sprintf("10.77.%d.%s/24", i+1, guestOctets[node]))})
	}
	ended := make(chan struct{})
	t.Cleanup(func() { <-ended })
	go func() {
		defer close(ended)
		defer log.Close()
		result, err := machine.Run(t.Context(), spec)
		fmt.Fprintf(log, "---- the console:\n%s\n", result.Console)
		if t.Context().Err() == nil {
			t.Errorf("%s went down by itself: %v", node, errors.Join(err, result.Err()))
		}
	}()
}

// execInGuest sends a script to the shell that testdata/guest.sh starts.
func execInGuest(c *e2etest.Test, host, script string) (string, error) {
	conn, err := c.Dial(c.Ctx, lab.Client, "tcp", "10.77.2."+guestOctets[host]+":7000")
	if err != nil {
		return "", err
	}
	defer conn.Close()
	defer context.AfterFunc(c.Ctx, func() { _ = conn.Close() })()
	if _, err := fmt.Fprintf(conn, "sh -ec %s </dev/null 2>&1 && printf '%s'; exit\n", machine.Quote(script), scriptSucceeded); err != nil {
		return "", err
	}
	received, err := io.ReadAll(conn)
	out, succeeded := strings.CutSuffix(string(received), scriptSucceeded)
	if err == nil && !succeeded {
		err = fmt.Errorf("on %s: %s", host, script)
	}
	return out, err
}
