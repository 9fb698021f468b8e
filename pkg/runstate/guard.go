package runstate

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/fileformat"
)

const (
	guardConfigName = "guard.json"
	guardStatusName = "guardian.json"
	// guardFormat is the format version of these two files and of the guardian's lock.
	guardFormat = 1
)

// GuardConfig is what the agent tells the guardian beside the lease.
type GuardConfig struct {
	// WatchdogDevice is the cluster's selfFence.watchdogDevice; empty when it names none.
	WatchdogDevice string `json:"watchdogDevice,omitempty"`
}

// GuardStatus is what the guardian tells the agent.
type GuardStatus struct {
	// PID is the guardian that wrote it: what an earlier one said counts no more.
	PID int `json:"pid"`
	// Version is that of the guardian's binary; the first release reports none.
	Version string `json:"version,omitempty"`
	// Watchdog is the armed device; empty when none is.
	Watchdog string `json:"watchdog,omitempty"`
	// Identity is how its driver names itself, Timeout how long the device waits to be fed.
	Identity string        `json:"identity,omitempty"`
	Timeout  time.Duration `json:"timeout,omitempty"`
	// Problem is why the device that the cluster names is not armed.
	Problem string `json:"problem,omitempty"`
}

// WriteGuardConfig is for the agent.
func WriteGuardConfig(runDir string, c GuardConfig) error {
	if err := putJSON(runDir, guardConfigName, c); err != nil {
		return err
	}
	return signalLease(filepath.Join(runDir, leaseName))
}

// ReadGuardConfig is for the guardian; without a file it is empty.
func ReadGuardConfig(runDir string) (GuardConfig, error) {
	return getJSON[GuardConfig](runDir, guardConfigName)
}

// WriteGuardStatus is for the guardian.
func WriteGuardStatus(runDir string, s GuardStatus) error { return putJSON(runDir, guardStatusName, s) }

// ReadGuardStatus is for the agent; without a file it is empty.
func ReadGuardStatus(runDir string) (GuardStatus, error) {
	return getJSON[GuardStatus](runDir, guardStatusName)
}

func putJSON[T any](runDir, name string, v T) error {
	return durable.JSON[T]{Format: guardFormat, Volatile: true}.Write(filepath.Join(runDir, name), v)
}

func getJSON[T any](runDir, name string) (T, error) {
	var v T
	raw, err := os.ReadFile(filepath.Join(runDir, name))
	if errors.Is(err, fs.ErrNotExist) {
		return v, nil
	}
	if err != nil {
		return v, fmt.Errorf("reading %s: %w", name, err)
	}
	if err := fileformat.Unmarshal(raw, guardFormat, &v); errors.Is(err, fileformat.ErrNewer) {
		return v, fmt.Errorf("reading %s: %w", name, err)
	} else if err != nil {
		return v, fmt.Errorf("reading %s: %w: %w", name, errGarbled, err)
	}
	return v, nil
}
