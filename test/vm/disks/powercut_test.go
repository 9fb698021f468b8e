package disks

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/cgroup"
	"github.com/quorate/quorate/pkg/cgroup/cgrouptest"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/test/vm/guest"
)

const (
	// role is the variable with which TestGuestPowerCut plays a part of its own in another process: "ledger FILE" or "agent DEVICE DIR CGROUP".
	role          = "QUORATE_TEST_ROLE"
	thisTest      = "-test.run=^TestGuestPowerCut$"
	ledgerAddress = "127.0.0.1:8137"
)

// TestGuestPowerCut: a client writes to an application on a real SCSI disk. The agent's process is killed, and the client notices nothing. Then
// the host loses its power, and the next owner has each row that was acknowledged, once.
func TestGuestPowerCut(t *testing.T) {
	guest.RequireFull(t)
	if part := strings.Fields(os.Getenv(role)); len(part) > 0 {
		play(t, part)
	}
	devices := guest.NewLUN(t, 64).Paths(t, 2)
	guest.Run(t, "mkfs.ext4", "-q", devices[0])
	dir, cgroupRoot := t.TempDir(), cgrouptest.Root(t)
	t.Cleanup(func() { _ = unix.Unmount(filepath.Join(dir, "mnt"), unix.MNT_DETACH) })
	kill := agentProcess(t, devices[0], dir, cgroupRoot)
	guest.Eventually(t, "the ledger to answer", func() bool { return write(-1) })

	var acknowledged atomic.Int64
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		for t.Context().Err() == nil && write(acknowledged.Load()) { // never again after a failure
			acknowledged.Add(1)
			time.Sleep(20 * time.Millisecond)
		}
	}()
	for range 2 {
		kill()
		kill = agentProcess(t, devices[0], dir, cgroupRoot)
		before := acknowledged.Load()
		guest.Eventually(t, "the client to go on under a new agent", func() bool { return acknowledged.Load() > before+10 })
	}

	guest.CutPath(t, devices[0]) // first: what the host has not written by now never arrives
	kill()
	must(t, cgroup.At(cgroupRoot).KillProcesses(t.Context()))
	<-ended
	b := newAgent(t, 2, devices[1])
	b.runLedger(2, model.Owner{Node: "node-1", ID: 1, Generation: 1, Epoch: 1})
	guest.Eventually(t, "the next ledger to answer", func() bool { return write(-2) })
	rows, err := os.ReadFile(filepath.Join(b.mount, "rows"))
	must(t, err)
	for row := range acknowledged.Load() {
		if n := strings.Count(string(rows), fmt.Sprintf("/%d\n", row)); n != 1 {
			t.Errorf("row %d was acknowledged, and is there %d times", row, n)
		}
	}
	t.Logf("%d rows were looked for", acknowledged.Load())
}

// write says whether a row was acknowledged.
func write(row int64) bool {
	answer, err := (&http.Client{Timeout: time.Minute}).Post("http://"+ledgerAddress+"/"+strconv.FormatInt(row, 10), "", nil)
	return err == nil && answer.Body.Close() == nil && answer.StatusCode == http.StatusOK
}

// agentProcess starts the first host's agent, and waits until it says that the group is online.
func agentProcess(t *testing.T, device, dir, cgroupRoot string) (kill func()) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "/proc/self/exe", thisTest)
	cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), fmt.Sprintf("%s=agent %s %s %s", role, device, dir, cgroupRoot)), os.Stdout, os.Stderr
	must(t, cmd.Start())
	guest.Eventually(t, "the group to be online", func() bool { return os.Remove(filepath.Join(dir, "online")) == nil })
	return func() {
		must(t, cmd.Process.Kill())
		_ = cmd.Wait() // it was killed
	}
}

func (a *agent) runLedger(epoch model.Epoch, unproven ...model.Owner) {
	a.t.Helper()
	self, err := os.Executable()
	must(a.t, err)
	a.script = fmt.Sprintf("%s=1 %s=1 %s='ledger %s/rows' exec %s '%s'", guest.Marker, guest.Full, role, a.mount, self, thisTest)
	a.view(uint64(epoch), a.self)
	a.assign(true, epoch, uint64(epoch), unproven...)
	a.until("online", online(epoch))
}

// play goes on until the process is killed.
func play(t *testing.T, part []string) {
	t.Helper()
	if part[0] == "agent" {
		agentIn(t, 1, part[1], part[2], part[3]).runLedger(1)
		must(t, os.WriteFile(filepath.Join(part[2], "online"), nil, 0o600))
		select {}
	}
	rows, err := os.OpenFile(part[1], os.O_CREATE|os.O_WRONLY|os.O_APPEND|os.O_SYNC, 0o600)
	must(t, err)
	server := &http.Server{Addr: ledgerAddress, ReadHeaderTimeout: time.Minute, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, err := io.WriteString(rows, r.URL.Path+"\n"); err != nil {
			w.WriteHeader(http.StatusInternalServerError)
		}
	})}
	t.Fatal(server.ListenAndServe())
}
