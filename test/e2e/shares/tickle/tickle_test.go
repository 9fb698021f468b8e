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

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

var (
	bed  *beside.Bed
	must = beside.Must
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

func TestMain(m *testing.M) {
	options := lab.Options{Name: "tickle", Hosts: 3, AgentArgs: []string{"--metrics-bind-address=127.0.0.1:9345"}}
	os.Exit(beside.Main(m, options, "../../../../config/samples/demo", func(ctx context.Context, b *beside.Bed) error {
		bed = b
		return b.Home(ctx, beside.Shop, beside.News)
	}))
}

// begin puts the group on node-c, and returns an idle client of each address once every agent knows those with tickle ACKs.
func begin(t *testing.T) (ctx context.Context, tickled []net.Conn, untickled net.Conn) {
	t.Helper()
	ctx = bed.Begin(t, beside.Site{Group: "echo"})
	for _, host := range bed.Hosts {
		_, err := bed.Exec(ctx, host, "sh", "-c", `ss -Hlnt sport = :$1 | grep -q . || setsid python3 -c "$0" >/dev/null 2>&1 </dev/null &`, server, port)
		must(t, err)
	}
	objects := beside.Objects(t, echo)
	for _, object := range objects {
		must(t, client.IgnoreAlreadyExists(bed.Cluster.Create(ctx, object)))
	}
	// After an API outage, the status names the old owner until the manager has replayed the journal.
	must(t, observe.WaitJournal(ctx, beside.Recovery, bed, false, bed.Hosts...))
	must(t, observe.Wait(ctx, beside.Recovery, "node-c has the addresses", func(ctx context.Context) (bool, string, error) {
		if err := bed.Home(ctx, beside.Site{Group: "echo", Home: "node-c"}); err != nil {
			return false, "", err
		}
		out, err := bed.Exec(ctx, "node-c", "ip", "-o", "address")
		return strings.Contains(out, tickled4+"/"), out, err
	}))
	tickled, untickled = []net.Conn{connect(t, ctx, tickled4), connect(t, ctx, tickled6)}, connect(t, ctx, plain)
	// In the first test, this turns the option on for an address that is online and has a client.
	must(t, bed.Cluster.Patch(ctx, objects[2], client.RawPatch(types.MergePatchType, []byte(`{"spec":{"ipAddress":{"tickleACKs":true}}}`))))
	return ctx, tickled, untickled
}

func connect(t *testing.T, ctx context.Context, address string) (conn net.Conn) {
	t.Helper()
	must(t, observe.Wait(ctx, beside.Recovery, address+" accepts", func(ctx context.Context) (_ bool, _ string, err error) {
		conn, err = bed.Dial(ctx, lab.Client, "tcp", net.JoinHostPort(address, port))
		return err == nil, fmt.Sprint(err), nil
	}))
	t.Cleanup(func() { conn.Close() })
	must(t, conn.(*net.TCPConn).SetKeepAlive(false))
	must(t, ping(conn))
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

func awaitKnown(t *testing.T, ctx context.Context, count int, hosts ...string) {
	t.Helper()
	want := fmt.Sprintf(" %d", count)
	for _, host := range hosts {
		must(t, observe.Wait(ctx, beside.Recovery, host+" knows"+want+" connections", func(ctx context.Context) (bool, string, error) {
			out, _ := bed.Exec(ctx, host, "sh", "-c", "curl -s http://127.0.0.1:9345/metrics | grep ^quorate_tickle_connections")
			return strings.HasSuffix(strings.TrimSpace(out), want), out, nil
		}))
	}
}

// wantResets requires that the tickled clients' reads fail, and that the other client learns of the loss only when it writes.
func wantResets(t *testing.T, ctx context.Context, tickled []net.Conn, untickled net.Conn, survivors ...string) {
	t.Helper()
	for _, conn := range tickled {
		conn.SetDeadline(time.Now().Add(beside.Recovery))
		if _, err := conn.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) {
			t.Fatalf("the idle client of %s read %v, want a reset", conn.RemoteAddr(), err)
		}
	}
	awaitKnown(t, ctx, 0, survivors...) // every tickle has been sent
	untickled.SetDeadline(time.Now().Add(100 * time.Millisecond))
	if _, err := untickled.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("the idle client of the address without the option read %v, want it to block", err)
	}
	if err := ping(untickled); !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("its write returned %v, want a reset", err)
	}
}

// TestPowerCut runs without the API server.
func TestPowerCut(t *testing.T) {
	ctx, tickled, untickled := begin(t)
	awaitKnown(t, ctx, len(tickled), bed.Hosts...)
	must(t, bed.StopAPI(ctx))
	_, err := bed.Kill(ctx, "node-c")
	must(t, err)
	wantResets(t, ctx, tickled, untickled, "node-a", "node-b")
}

// TestLiveConnectionsSurvive restarts the owner's agent, and then the addresses on the same host.
func TestLiveConnectionsSurvive(t *testing.T) {
	ctx, tickled, _ := begin(t)
	awaitKnown(t, ctx, len(tickled), bed.Hosts...)
	must(t, bed.KillProcess(ctx, "node-c", "agent"))
	tickled = append(tickled, connect(t, ctx, tickled4))
	awaitKnown(t, ctx, len(tickled), bed.Hosts...)

	group, err := bed.Cluster.Group(ctx, "echo")
	must(t, err)
	must(t, bed.Cluster.Patch(ctx, group, client.RawPatch(types.MergePatchType, []byte(`{"spec":{"desiredState":"Offline"}}`))))
	must(t, bed.Cluster.WaitGroup(ctx, beside.Recovery, "echo", "is offline", func(g *v1alpha1.ResourceGroup) bool {
		return g.Status.State == v1alpha1.GroupOffline
	}))
	must(t, bed.Cluster.Patch(ctx, group, client.RawPatch(types.MergePatchType, []byte(`{"spec":{"desiredState":"Online"}}`))))
	must(t, bed.Cluster.WaitOnline(ctx, beside.Recovery, "echo", "node-c"))
	for _, conn := range tickled {
		must(t, ping(conn))
		must(t, conn.Close())
	}
	awaitKnown(t, ctx, 0, bed.Hosts...) // every tickle has been sent
}

// TestMove runs without autonomy, so the agents are connected only for the lists. It comes last, because it leaves the old
// sockets open on node-c.
func TestMove(t *testing.T) {
	ctx := bed.Begin(t)
	must(t, bed.Home(ctx))
	must(t, bed.Cluster.SetAutonomy(ctx, "demo", v1alpha1.AutonomyDisabled))
	for _, host := range bed.Hosts {
		must(t, observe.Wait(ctx, beside.Recovery, host+" has turned autonomy off", func(ctx context.Context) (bool, string, error) {
			out, err := bed.Exec(ctx, host, "grep", "-c", `"autonomy": *true`, "/var/lib/quorate/cluster.json")
			return err != nil && strings.TrimSpace(out) == "0", out, nil
		}))
	}
	ctx, tickled, untickled := begin(t)
	awaitKnown(t, ctx, len(tickled), bed.Hosts...)
	must(t, bed.Cluster.Move(ctx, beside.Recovery, "echo", "node-b"))
	wantResets(t, ctx, tickled, untickled, bed.Hosts...)
}
