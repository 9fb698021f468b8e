package bench

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/quorate/quorate/internal/tick"
)

const (
	// managerFile and operatorFile are kubeconfigs.
	managerFile, operatorFile = "manager", "operator"
	// managerMetrics is where the manager serves its metrics.
	managerMetrics = "127.0.0.1:9347"
	// A manager is at rest when it has used less than restShare of a core for restLength.
	restShare  = 0.05
	restLength = 10 * time.Second
	// toRest is more than a manager may need to come to rest on a busy machine.
	toRest = 20 * time.Minute
	// ticksPerSecond is the unit of CPU times in /proc: USER_HZ, which is 100 on every architecture that Linux has today.
	ticksPerSecond = 100
)

// largeManager is a manager that runs.
type largeManager struct {
	cmd *exec.Cmd
	log string
}

// start starts a manager as it is installed, but for the webhook: that is called for changes of specs.
func (b *largeBench) start(ctx context.Context) (*largeManager, error) {
	m := &largeManager{log: filepath.Join(b.dir, "manager.log")}
	out, err := os.Create(m.log)
	if err != nil {
		return nil, fmt.Errorf("creating the manager's log: %w", err)
	}
	defer out.Close()
	m.cmd = exec.CommandContext(ctx, filepath.Join(b.Binaries, "quorate-manager"), "--kubeconfig", filepath.Join(b.dir, managerFile), "--node", "manager",
		"--decisions-dir", filepath.Join(b.dir, "decisions"), "--metrics-bind-address", managerMetrics, "--pprof-bind-address", managerProfiles)
	m.cmd.Stderr = out
	m.cmd.Cancel = func() error { return m.cmd.Process.Signal(syscall.SIGTERM) }
	if err := m.cmd.Start(); err != nil {
		return nil, fmt.Errorf("starting the manager (make build): %w", err)
	}
	return m, nil
}

// stop ends the manager, which lets go of the lead.
func (m *largeManager) stop() error {
	if err := m.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		return m.failure(err)
	}
	if err := m.cmd.Wait(); err != nil {
		return m.failure(err)
	}
	return nil
}

// failure is an error with the end of the manager's log.
func (m *largeManager) failure(err error) error {
	text, _ := os.ReadFile(m.log) // without it there is still the error
	return fmt.Errorf("the manager: %w: %s", err, text[max(0, len(text)-2000):])
}

// cpu is what the manager has used so far.
func (m *largeManager) cpu() (time.Duration, error) {
	content, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", m.cmd.Process.Pid))
	if err != nil {
		return 0, m.failure(err)
	}
	// The name in brackets may have spaces in it; utime and stime are the 12th and 13th fields after it.
	fields := strings.Fields(string(content[bytes.LastIndexByte(content, ')')+1:]))
	if len(fields) < 13 || fields[0] == "Z" {
		return 0, m.failure(errors.New("it exited"))
	}
	ticks := 0
	for _, field := range fields[11:13] {
		n, err := strconv.Atoi(field)
		if err != nil {
			return 0, fmt.Errorf("reading the manager's CPU time: %w", err)
		}
		ticks += n
	}
	return time.Duration(ticks) * time.Second / ticksPerSecond, nil
}

// memory is what the manager has resident now, and what it had at most, in MB.
func (m *largeManager) memory() (now, most float64, err error) {
	if now, most, err = ResidentMemory(m.cmd.Process.Pid); err != nil {
		return 0, 0, m.failure(err)
	}
	return now, most, nil
}

// ResidentMemory returns the current and the peak resident memory of a process, in MB.
func ResidentMemory(pid int) (now, most float64, err error) {
	content, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return 0, 0, err
	}
	for line := range strings.Lines(string(content)) {
		var kB float64
		if _, err := fmt.Sscanf(line, "VmRSS: %f kB", &kB); err == nil {
			now = kB / 1000
		}
		if _, err := fmt.Sscanf(line, "VmHWM: %f kB", &kB); err == nil {
			most = kB / 1000
		}
	}
	return now, most, nil
}

// share is how much of a core the manager uses while meanwhile runs.
func (m *largeManager) share(meanwhile func() error) (float64, error) {
	before, err := m.cpu()
	if err != nil {
		return 0, err
	}
	began := time.Now()
	if err := meanwhile(); err != nil {
		return 0, err
	}
	after, err := m.cpu()
	return (after - before).Seconds() / time.Since(began).Seconds(), err
}

// settled waits until the manager is at rest.
func (b *largeBench) settled(ctx context.Context, m *largeManager) error {
	began := time.Now()
	for {
		share, err := m.share(func() error { return sleep(ctx, restLength) })
		if err != nil {
			return err
		}
		if share < restShare {
			fmt.Fprintf(b.Progress, "the manager is idle after %s\n", time.Since(began).Round(time.Second))
			return nil
		}
		if time.Since(began) > toRest {
			return fmt.Errorf("the manager is not idle after %s: it uses %.0f%% of a core", toRest, 100*share)
		}
	}
}

func sleep(ctx context.Context, d time.Duration) error {
	return tick.Sleep(ctx, d)
}

// profiles writes what the manager does with its CPU time in a phase to PHASE.pprof in the directory of profiles, and what it has in memory then to
// PHASE-heap.pprof; the returned function waits for the files.
func (b *largeBench) profiles(ctx context.Context, phase string) (wait func() error) {
	if b.Profiles == "" {
		return func() error { return nil }
	}
	done := make(chan error, 1)
	go func() {
		url, file := "http://"+managerProfiles+"/debug/pprof/", filepath.Join(b.Profiles, phase)
		err := fetch(ctx, http.DefaultClient, fmt.Sprintf("%sprofile?seconds=%d", url, int(calm.Seconds())), file+".pprof")
		done <- errors.Join(err, fetch(ctx, http.DefaultClient, url+"heap", file+"-heap.pprof"))
	}()
	return func() error { return <-done }
}
