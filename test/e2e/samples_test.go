package e2e

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

// addSample applies a sample to the demo's cluster; all of it goes at the end, from the hosts too.
func addSample(c *e2etest.Test, file string) {
	c.Helper()
	manifests := c.ReadFile("../../config/samples/" + file)
	c.Create(manifests, func(c *e2etest.Test) {
		for _, object := range beside.Objects(c.T, manifests) {
			address := field(object.Object, "spec", "ipAddress", "address")
			mount := field(object.Object, "spec", "loopbackDisk", "mountPath")
			if address+mount != "" {
				before, _, _ := strings.Cut(address, "/")
				nothingLeft(c, cmp.Or(before, "no-address"), cmp.Or(mount, "/no/mount"), hosts...)
			}
		}
	})
}

func field(object map[string]any, path ...string) string {
	for _, name := range path[:len(path)-1] {
		object, _ = object[name].(map[string]any)
	}
	text, _ := object[path[len(path)-1]].(string)
	return text
}

// lease asks for an address as a client of the given number does, for a certain one if want is not empty. It returns the address and the
// server's, empty when there is no answer.
func lease(ctx context.Context, number int, want string) (address, server string) {
	args := []string{
		"busybox", "udhcpc", "-i", "lan0", "-f", "-q", "-n", "-t", "3", "-T", "1", "-C", "-x", fmt.Sprintf("0x3d:0051%04x", number), "-s", "/run/lease.sh",
	}
	if want != "" {
		args = append(args, "-r", want)
	}
	out, err := bed.Exec(ctx, lab.Client, args...)
	fields := strings.Fields(out)
	if err != nil || len(fields) != 2 {
		return "", ""
	}
	return fields[0], fields[1]
}

// leased is the address that a client gets, who asks until there is an answer.
func leased(c *e2etest.Test, number int, want string) (address string) {
	c.Helper()
	c.Await("client "+strconv.Itoa(number)+" has an address", func(ctx context.Context) (bool, string, error) {
		var server string
		if address, server = lease(ctx, number, want); address != "" && server != "10.77.2.141" {
			c.Errorf("the server calls itself %s: its clients would ask a host that may be gone", server)
		}
		return address != "", "no answer", nil
	})
	return address
}

// Samples that are added to the demo's, under a power cut of the host that has most of them: a DHCP server whose clients keep their addresses,
// a job that copies files, and applications that need a licence server, which is a group of its own.
func TestSamples(t *testing.T) {
	c := bed.Begin(t)
	c.Host(lab.Client).Run(`printf '#!/bin/sh\n[ "$1" != bound ] || echo "$ip $serverid"\n' > /run/lease.sh; chmod 755 /run/lease.sh`)
	for _, file := range []string{"dhcp.yaml", "file-sync.yaml", "licence-server.yaml"} {
		addSample(c, file)
	}
	const host = "node-c"
	for _, group := range []string{"dhcp", "mirror", "licences"} {
		c.AwaitOnline(group, host)
	}

	for _, group := range []string{"solver-1", "solver-2"} {
		c.AwaitOnline(group, "")
	}

	had := leased(c, 1, "")
	c.Host(host).Run("echo one > /srv/quorate/files/one; echo two > /srv/quorate/files/two; sync -f /srv/quorate/files")
	c.Host(host).Eventually("cmp /srv/quorate/files/one /srv/quorate/mirror/one && cmp /srv/quorate/files/two /srv/quorate/mirror/two")
	licences := site{Group: "licences", URL: "http://10.77.2.131:27000/", Address: "10.77.2.131"}
	solvers := []string{c.Owner("solver-1"), c.Owner("solver-2")}
	if slices.Contains(solvers, host) || solvers[0] == solvers[1] {
		t.Errorf("the solvers are on %v, the licence server is on %s: they avoid each other", solvers, host)
	}
	processes := solverProcesses(c, solvers)
	issued := c.Ask(licences).Count
	if issued < 3 {
		t.Errorf("the licence server has handed out %d: two solvers and this test have one each", issued)
	}

	c.PowerCut(host)
	for _, group := range []string{"dhcp", "mirror", "licences"} {
		movedFrom(c, site{Group: group}, host)
	}
	if other := leased(c, 2, had); other == had {
		t.Errorf("%s was given to a second client", had)
	}
	if has := leased(c, 1, ""); has != had {
		t.Errorf("a client had %s before the failover, and has %s now", had, has)
	}
	now := c.Owner("mirror")
	c.Host(now).Run("cmp /srv/quorate/files/one /srv/quorate/mirror/one; echo three > /srv/quorate/files/three; rm /srv/quorate/files/two; sync -f /srv/quorate/files")
	c.Host(now).Eventually("cmp /srv/quorate/files/three /srv/quorate/mirror/three && test ! -e /srv/quorate/mirror/two")
	if count := c.Ask(licences).Count; count <= issued {
		t.Errorf("licence %d was handed out, and then %d", issued, count)
	}
	if same := solverProcesses(c, solvers); same != processes {
		t.Errorf("the solvers were %s and are %s: a failover of the licence server must not stop them", processes, same)
	}
	c.Rejoin(host)
}

// solverProcesses are those that the solvers run as, on the hosts that have them.
func solverProcesses(c *e2etest.Test, on []string) string {
	c.Helper()
	var all []string
	for i, host := range on {
		group := fmt.Sprintf("solver-%d", i+1)
		all = append(all, c.Host(host).Run("test -s /run/"+group+`.licence
for p in /proc/[0-9]*; do
  if tr '\0' '\n' < $p/environ 2>/dev/null | grep -qx QUORATE_GROUP=`+group+` && grep -aq ^/bin/sh $p/cmdline; then echo $p; fi
done`))
	}
	return strings.Join(all, " ")
}
