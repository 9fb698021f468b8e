// Package agentguests runs a cluster of two emulated guests with real agents. Both are logged in to a SCSI target on node-a.
package agentguests

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"maps"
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

//go:embed guest.sh
var bootScript string

// Octets end the guests' addresses.
var Octets = map[string]string{"node-a": "21", "node-b": "22"}

// powerSwitches has an entry for each guest, by the names of its lab and its node.
var powerSwitches = map[string]context.CancelFunc{}

const (
	// manager runs on a host of the lab.
	manager = "setsid /opt/quorate/bin/quorate-manager --kubeconfig /opt/quorate/etc/manager.kubeconfig --namespace quorate-system " +
		"--metrics-bind-address 0 --health-probe-bind-address 0 --leader-elect=false >/var/log/manager.log 2>&1 &"

	// RestartAgent is a script for Exec.
	RestartAgent = `old=$(cat /run/agent.pid)
kill $old
while [ "$(cat /run/agent.pid)" = $old ]; do sleep 1; done
until /payload/quorate-agent status; do sleep 3; done`

	scriptSucceeded = "script succeeded\n"
)

// Up starts the cluster of a manifest file, and waits for its nodes. files are copied to /payload in the guests.
func Up(t *testing.T, name, manifest string, files map[string]string) (*e2etest.Suite, *e2etest.Test) {
	t.Helper()
	hosts := e2etest.UpWithoutCluster(t, lab.Options{Name: name, Hosts: 2})
	config, err := hosts.SetupConfig()
	beside.Must(t, err)
	cluster, err := observe.NewForConfig(config, "demo")
	beside.Must(t, err)
	s := &e2etest.Suite{Bed: &beside.Bed{Lab: hosts, Cluster: cluster}, Timeout: 20 * time.Minute, Patience: 4 * time.Minute}
	c := s.BeginUnaudited(t, "the audit cannot enter the guests")
	c.Kubectl("apply", "-f", manifest)
	c.Host("node-a").Run(manager)
	nodes := []string{"node-a", "node-b"}
	for _, node := range nodes {
		boot(c, node, files)
	}
	c.AwaitNodes(v1alpha1.NodeUp, nodes...)
	s.Hosts = nodes
	return s, c
}

// boot starts a guest with the credentials of the lab's host of the same name. It runs until the test ends.
func boot(c *e2etest.Test, node string, files map[string]string) {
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
		Script: "NODE=" + node + "\n" + bootScript,
		Files:  map[string]string{"quorate-agent": filepath.Join(bin, "quorate-agent"), "kubeconfig": kubeconfig},
		Output: log,
		Limit:  time.Hour,
	}
	maps.Copy(spec.Files, files)
	for i, network := range []string{"hb", "lan", "mgmt"} {
		tap, err := c.Tap(network)
		beside.Must(t, err)
		t.Cleanup(func() { _ = tap.Close() })
		spec.NICs = append(spec.NICs, machine.NIC{Tap: tap, Address: netip.MustParsePrefix(fmt.Sprintf("10.77.%d.%s/24", i+1, Octets[node]))})
	}
	power, cut := context.WithCancel(t.Context())
	powerSwitches[c.Lab.Name()+node] = cut
	ended := make(chan struct{})
	t.Cleanup(func() { <-ended })
	go func() {
		defer close(ended)
		defer log.Close()
		result, err := machine.Run(power, spec)
		fmt.Fprintf(log, "---- the console:\n%s\n", result.Console)
		if power.Err() == nil {
			t.Errorf("%s went down by itself: %v", node, errors.Join(err, result.Err()))
		}
	}()
}

// Exec sends a script to the shell that guest.sh starts.
func Exec(c *e2etest.Test, host, script string) (string, error) {
	conn, err := c.Dial(c.Ctx, lab.Client, "tcp", "10.77.2."+Octets[host]+":7000")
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

// PowerCut ends a guest at once. Nothing starts it again.
func PowerCut(c *e2etest.Test, node string) { powerSwitches[c.Lab.Name()+node]() }
