package tickle

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

const (
	tickled4, tickled6, plain = "10.77.2.110", "fd77:2::110", "10.77.2.111"
	port                      = "7007"
)

// echo is a group without a disk. Its server is not a resource, so a move does not close the connections.
const echo = `
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: echo, namespace: demo}
spec: {clusterName: demo, preferredOwners: [node-c, node-b, node-a]}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: echo-4, namespace: demo}
spec: {groupName: echo, type: IPAddress, ipAddress: {network: lan, address: "` + tickled4 + `/24", tickleACKs: true}}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: echo-6, namespace: demo}
spec: {groupName: echo, type: IPAddress, ipAddress: {network: lan, address: "` + tickled6 + `/64"}}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: echo-plain, namespace: demo}
spec: {groupName: echo, type: IPAddress, ipAddress: {network: lan, address: "` + plain + `/24"}}
`

const server = `
import socket, socketserver
class Echo(socketserver.StreamRequestHandler):
    def handle(self):
        for line in self.rfile:
            self.wfile.write(line)
class Server(socketserver.ThreadingTCPServer):
    address_family = socket.AF_INET6
Server(("::", ` + port + `), Echo).serve_forever()
`

var bed = &e2etest.Suite{Options: lab.Options{Name: "tickle", AgentArgs: []string{"--metrics-bind-address=127.0.0.1:9345"}}}

func TestMain(m *testing.M) { os.Exit(bed.Main(m)) }

// connectIdle puts the group on node-c, and returns an idle client of each address once every agent knows those with tickle ACKs.
func connectIdle(c *e2etest.Test) (tickled []net.Conn, untickled net.Conn) {
	c.Helper()
	c.RunOnAll(`ss -Hlnt sport = :$2 | grep -q . || setsid python3 -c "$1" >/dev/null 2>&1 </dev/null &`, server, port)
	objects := beside.Objects(c.T, echo)
	for _, object := range objects {
		c.Must(client.IgnoreAlreadyExists(c.Cluster.Create(c.Ctx, object)))
	}
	// After an API outage, the status names the old owner until the manager has replayed the journal.
	c.AwaitJournal(false, c.Hosts...)
	c.Await("node-c has the addresses", func(ctx context.Context) (bool, string, error) {
		if err := c.Home(ctx, beside.Site{Group: "echo", Home: "node-c"}); err != nil {
			return false, "", err
		}
		out, err := c.Exec(ctx, "node-c", "ip", "-o", "address")
		return strings.Contains(out, tickled4+"/"), out, err
	})
	tickled, untickled = []net.Conn{connect(c, tickled4), connect(c, tickled6)}, connect(c, plain)
	// In the first test, this turns the option on for an address that is online and has a client.
	c.Patch(objects[2], `{"spec":{"ipAddress":{"tickleACKs":true}}}`)
	return tickled, untickled
}

func connect(c *e2etest.Test, address string) (conn net.Conn) {
	c.Helper()
	c.Await(address+" accepts", func(ctx context.Context) (_ bool, _ string, err error) {
		conn, err = c.Dial(ctx, lab.Client, "tcp", net.JoinHostPort(address, port))
		return err == nil, fmt.Sprint(err), nil
	})
	c.Cleanup(func() { conn.Close() })
	c.Must(conn.(*net.TCPConn).SetKeepAlive(false))
	c.Must(ping(conn))
	return conn
}

func ping(conn net.Conn) error {
	conn.SetDeadline(time.Now().Add(beside.Recovery))
	if _, err := fmt.Fprintln(conn, "ping"); err != nil {
		return err
	}
	_, err := bufio.NewReader(conn).ReadString('\n')
	return err
}

func awaitKnown(c *e2etest.Test, count int, hosts ...string) {
	c.Helper()
	want := fmt.Sprintf(" %d", count)
	for _, host := range hosts {
		c.Await(host+" knows"+want+" connections", func(context.Context) (bool, string, error) {
			out, _ := c.Host(host).Try("curl -s http://127.0.0.1:9345/metrics | grep ^quorate_tickle_connections")
			return strings.HasSuffix(out, want), out, nil
		})
	}
}

// wantResets requires that the tickled clients' reads fail, and that the other client learns of the loss only when it writes.
func wantResets(c *e2etest.Test, tickled []net.Conn, untickled net.Conn, survivors ...string) {
	c.Helper()
	for _, conn := range tickled {
		conn.SetDeadline(time.Now().Add(beside.Recovery))
		if _, err := conn.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) {
			c.Fatalf("the idle client of %s read %v, want a reset", conn.RemoteAddr(), err)
		}
	}
	awaitKnown(c, 0, survivors...) // every tickle has been sent
	untickled.SetDeadline(time.Now().Add(100 * time.Millisecond))
	if _, err := untickled.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
		c.Errorf("the idle client of the address without the option read %v, want it to block", err)
	}
	if err := ping(untickled); !errors.Is(err, syscall.ECONNRESET) {
		c.Errorf("its write returned %v, want a reset", err)
	}
}

// TestPowerCut runs without the API server.
func TestPowerCut(t *testing.T) {
	c := bed.Begin(t)
	tickled, untickled := connectIdle(c)
	awaitKnown(c, len(tickled), c.Hosts...)
	c.Must(c.StopAPI(c.Ctx))
	c.PowerCut("node-c")
	wantResets(c, tickled, untickled, "node-a", "node-b")
}

// TestLiveConnectionsSurvive restarts the owner's agent, and then the addresses on the same host.
func TestLiveConnectionsSurvive(t *testing.T) {
	c := bed.Begin(t)
	tickled, _ := connectIdle(c)
	awaitKnown(c, len(tickled), c.Hosts...)
	c.Must(c.KillProcess(c.Ctx, "node-c", "agent"))
	tickled = append(tickled, connect(c, tickled4))
	awaitKnown(c, len(tickled), c.Hosts...)

	c.SetDesiredState("echo", v1alpha1.DesiredOffline)
	c.SetDesiredState("echo", v1alpha1.DesiredOnline)
	c.AwaitOnline("echo", "node-c")
	for _, conn := range tickled {
		c.Must(ping(conn))
		c.Must(conn.Close())
	}
	awaitKnown(c, 0, c.Hosts...) // every tickle has been sent
}

// TestMove runs without autonomy, so the agents are connected only for the lists. It comes last, because it leaves the old
// sockets open on node-c.
func TestMove(t *testing.T) {
	c := bed.Begin(t)
	c.Must(c.Cluster.SetAutonomy(c.Ctx, "demo", v1alpha1.AutonomyDisabled))
	for _, host := range c.Hosts {
		c.Await(host+" has turned autonomy off", func(ctx context.Context) (bool, string, error) {
			out, err := c.Exec(ctx, host, "grep", "-c", `"autonomy": *true`, "/var/lib/quorate/cluster.json")
			return err != nil && strings.TrimSpace(out) == "0", out, nil
		})
	}
	tickled, untickled := connectIdle(c)
	awaitKnown(c, len(tickled), c.Hosts...)
	c.Move("echo", "node-b")
	wantResets(c, tickled, untickled, c.Hosts...)
}
