//go:build linux

package outlog

import (
	"encoding/binary"
	"fmt"
	"os"
	"slices"
	"time"

	"golang.org/x/sys/unix"
)

// writeWatch tells which files of a directory were written to. It reads inotify in batches, so that the kernel merges the events
// of a flood; a library that delivers each event would wake the agent for every line.
type writeWatch struct {
	dir string
	// privateDir, if set, is watched too. Its files have other names.
	privateDir string
	fd         int
	events     *os.File
	buffer     [64 << 10]byte
}

// renew watches the directories, which may have been replaced since the last call.
func (w *writeWatch) renew() error {
	if err := w.add(w.dir); err != nil || w.privateDir == "" {
		return err
	}
	return w.add(w.privateDir)
}

func (w *writeWatch) add(dir string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	if w.events == nil {
		fd, err := unix.InotifyInit1(unix.IN_CLOEXEC | unix.IN_NONBLOCK)
		if err != nil {
			return fmt.Errorf("starting inotify: %w", err)
		}
		w.fd, w.events = fd, os.NewFile(uintptr(fd), "inotify")
	}
	if _, err := unix.InotifyAddWatch(w.fd, dir, unix.IN_MODIFY); err != nil {
		return fmt.Errorf("watching %s: %w", dir, err)
	}
	return nil
}

// next waits for writes until the deadline, and returns each file's name once.
func (w *writeWatch) next(deadline time.Time) []string {
	if w.events == nil || w.events.SetReadDeadline(deadline) != nil {
		time.Sleep(time.Until(deadline))
		return nil
	}
	n, _ := w.events.Read(w.buffer[:]) // the deadline, or a failure that the periodic sweep covers
	var names []string
	for rest := w.buffer[:n]; len(rest) >= unix.SizeofInotifyEvent; {
		// The last field of struct inotify_event is the length of the name that follows it.
		end := unix.SizeofInotifyEvent + int(binary.NativeEndian.Uint32(rest[unix.SizeofInotifyEvent-4:]))
		names = append(names, unix.ByteSliceToString(rest[unix.SizeofInotifyEvent:end]))
		rest = rest[end:]
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func (w *writeWatch) close() {
	if w.events != nil {
		_ = w.events.Close()
	}
}
