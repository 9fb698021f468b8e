package monitor

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// awareGroup has a cluster-aware application, on which the address depends. The address is therefore the first to stop.
func awareGroup(epoch model.Epoch, config string) GroupDesired {
	d := desired(epoch, true)
	for i := range d.Resources {
		d.Resources[i].Timing.Deadlock = 4 * time.Hour
	}
	d.Resources[1].DependsOn = []lifecycle.Dependency{lifecycle.On("app")}
	d.Resources[2].DependsOn, d.Resources[2].Spec = nil, json.RawMessage(`{"clusterAware":`+config+`}`)
	return d
}

func awareBed(t *testing.T, config string) *bed {
	t.Helper()
	need.Test(t, need.Root)
	b := newBed(t)
	b.apply(awareGroup(1, config))
	b.eventually("online", isOnline)
	return b
}

func (b *bed) socketPath() string { return b.dir + "/run-apps/uid-app/api.sock" }

func (b *bed) callSocket(method, path, body string) string {
	b.t.Helper()
	client := http.Client{Transport: &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) {
		return net.Dial("unix", b.socketPath())
	}}}
	req, _ := http.NewRequest(method, "http://quorate/v1/"+path, strings.NewReader(body))
	resp, err := client.Do(req)
	if err != nil {
		b.t.Fatal(err)
	}
	defer resp.Body.Close()
	text, _ := io.ReadAll(resp.Body)
	return string(text)
}

func (b *bed) moveAway() {
	b.apply(GroupDesired{Group: desired(2, false).Group, Epoch: 2, Awaited: true})
}

func (b *bed) awaitRelease() {
	b.t.Helper()
	b.eventually("released", func(r GroupReport) bool { return r.Released == 2 })
}

func (b *bed) awaitPreparing() {
	b.t.Helper()
	b.eventually("waiting", func(r GroupReport) bool {
		raw, _ := json.Marshal(r)
		return strings.Contains(string(raw), "waiting for app to prepare")
	})
}

// preparingBed returns a group whose move is waiting for the application to prepare.
func preparingBed(t *testing.T) *bed {
	t.Helper()
	b := awareBed(t, `{"prepareTimeout":"1h"}`)
	b.moveAway()
	b.awaitPreparing()
	return b
}

func TestMoveWaitsForTheApplication(t *testing.T) {
	b := preparingBed(t)
	// The epoch is the one at which this node owns the group, never a later one.
	if got := b.callSocket("GET", "status", ""); !strings.Contains(got, `"owner":"node-a","epoch":1,"state":"Online","quorate":true,"notice":{"reason":"Move"`) {
		t.Errorf("the status is %s", got)
	}
	if stopped := only(b.host.log(), "Offline", "Terminate"); len(stopped) > 0 {
		t.Errorf("before the application was prepared: %v", stopped)
	}
	b.callSocket("POST", "prepared", "")
	b.awaitRelease()
	if left, _ := os.ReadDir(b.dir + "/run-apps"); len(left) > 0 {
		t.Errorf("%v is left", left)
	}
}

func TestAgentRestartDuringThePreparation(t *testing.T) {
	b := preparingBed(t)
	b.m.Close()
	b.m.work.Wait()
	if stopped := only(b.host.log(), "Offline", "Terminate"); len(stopped) > 0 {
		t.Fatalf("the old agent stopped resources with a cancelled context: %v", stopped)
	}
	b.crash()
	b.adopt(1)
	b.awaitPreparing()
	b.callSocket("POST", "prepared", "")
	b.awaitRelease()
	if killed := only(b.host.log(), "Terminate"); len(killed) > 0 {
		t.Errorf("the stop was not graceful: %v", killed)
	}
}

func TestOperationCancelledByCloseTerminatesNothing(t *testing.T) {
	b := preparingBed(t)
	b.m.cancel(proc.ErrDetached) // the first step of Close
	b.m.work.Wait()
	if stopped := only(b.host.log(), "Offline", "Terminate"); len(stopped) > 0 {
		t.Errorf("the closing monitor stopped resources: %v", stopped)
	}
}

// The cancellation of the monitor reaches the socket and the waiting operation in either order.
func TestWithdrawnNoticeOfAClosedMonitorAllowsNoStop(t *testing.T) {
	b := preparingBed(t)
	b.m.Close()
	if err := b.m.all()[0].awaitApplications(t.Context(), &resourcetype.Instance{}); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want a cancellation", err)
	}
}

func TestPreparationIsBounded(t *testing.T) {
	for _, config := range []string{`{}`, `{"prepareTimeout":"20ms"}`} {
		b := awareBed(t, config)
		b.moveAway()
		b.awaitRelease()
	}
}

func TestQuorumLossEndsThePreparation(t *testing.T) {
	b := preparingBed(t)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if left := b.m.StopAll(ctx, b.now()+time.Hour); len(left)+len(only(b.host.log(), "Terminate")) > 0 {
		t.Errorf("the stop was not graceful: left %v, calls %v", left, b.host.log())
	}
}

func TestFailoverDoesNotWaitForPreparation(t *testing.T) {
	b := awareBed(t, `{"prepareTimeout":"1h"}`)
	b.host.set(func() { b.host.sick["disk"] = errors.New("broken") })
	b.eventually("failed", func(r GroupReport) bool { return r.Failover != nil })
	b.moveAway()
	b.awaitRelease()
}

func TestReportedHealth(t *testing.T) {
	b := awareBed(t, `{}`)
	starts := func(n int) func(GroupReport) bool {
		return func(r GroupReport) bool {
			_, got := b.host.count("app")
			return got == n && isOnline(r)
		}
	}
	b.m.Close()
	b.crash()
	b.adopt(1)
	b.apply(awareGroup(1, `{"prepareTimeout":"1s"}`))
	b.eventually("adopted and tuned without a restart", starts(1))
	b.callSocket("POST", "health", "status=failed")
	b.eventually("restarted", starts(2))
	b.apply(awareGroup(1, `{"healthTimeout":"1ms"}`))
	b.eventually("restarted for its silence", starts(3))
}
