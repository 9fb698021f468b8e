package genericapplication

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"
)

// execTimeout bounds the wait for a process to finish execve.
const execTimeout = time.Second

// processEnvironment returns the content of /proc/PID/environ. The file is empty while the process is in execve, so an empty
// result is retried. A process may also have no variables, so the retries use at most half of the caller's time.
func processEnvironment(ctx context.Context, pid int) ([]byte, error) {
	timeout := execTimeout
	if deadline, ok := ctx.Deadline(); ok {
		timeout = min(timeout, time.Until(deadline)/2)
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for {
		raw, err := readEnviron(pid)
		if err != nil || len(raw) > 0 || ctx.Err() != nil {
			return raw, err
		}
		time.Sleep(time.Millisecond)
	}
}

// readEnviron returns the whole file or nothing.
func readEnviron(pid int) ([]byte, error) {
	file, err := os.Open(fmt.Sprintf("/proc/%d/environ", pid))
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }()
	raw, err := io.ReadAll(file)
	if err != nil {
		return nil, err
	}
	// The open file refers to one address space, and reads as empty once execve has released it. If the first byte is still
	// there, the read above was not cut short.
	_, err = file.ReadAt(make([]byte, 1), 0)
	if errors.Is(err, io.EOF) {
		return nil, nil
	}
	return raw, err
}
