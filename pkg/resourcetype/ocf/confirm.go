package ocf

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	timelimit "github.com/quorate/quorate/pkg/bounded"
	"github.com/quorate/quorate/pkg/ocf"
)

const (
	// containedFile exists in the private directory while the service is known to have processes in the resource's cgroup.
	containedFile = "contained"
	// pathTimeout is how long the file systems that the parameters name may take to answer.
	pathTimeout = 5 * time.Second
)

// noteContained records whether the service, which the agent has just reported running, had processes in the cgroup.
func (s *subject) noteContained(populated bool) {
	switch {
	case populated == s.contained():
	case populated:
		// Without the file a stop is only checked more strictly, so errors do not matter.
		_ = os.MkdirAll(s.private(""), 0o700)
		_ = os.WriteFile(s.private(containedFile), nil, 0o600)
	default:
		_ = os.Remove(s.private(containedFile))
	}
}

func (s *subject) contained() bool {
	_, err := os.Stat(s.private(containedFile))
	return err == nil
}

func (s *subject) populated() bool {
	populated, err := s.cgroup.Populated()
	return err == nil && populated
}

// confirmStop returns an error if the agent's report of a stop cannot be trusted.
//
// Many agents report success for stop, and "not running" for monitor, when they cannot read their configuration. That happens
// when a disk is taken away before the resources that use it have stopped. It is harmless if the service is in the cgroup, which
// is killed. But a service outside it, such as a virtual machine under libvirt, keeps running. Its stop therefore counts only
// if the agent still has what it had at the start. The check follows the stop, so that it covers a disk lost during the stop.
func (s *subject) confirmStop(ctx context.Context) error {
	if s.contained() {
		return nil
	}
	_, err := timelimit.Do(ctx, "the files of "+s.inst.Resource.String(), pathTimeout, func() (struct{}, error) {
		return struct{}{}, stillReadable(s.record.Mounts, paths(s.record.Parameters))
	})
	if err == nil && s.record.Validated {
		limited, cancel := context.WithTimeout(ctx, longestAnswer)
		defer cancel()
		// Other exit codes are about other things, such as a network interface that is down.
		err = s.validateAll(limited, longestAnswer)
		if failure, told := errors.AsType[*ocf.Error](err); told && failure.Code != ocf.ErrInstalled {
			err = nil
		}
	}
	if err != nil {
		return fmt.Errorf("%s reports the resource stopped, but the service is outside its cgroup and may still run, because the agent "+
			"has lost files that it had at the start: %w: restore them, and keep them on each host instead of a shared disk", s.agent, err)
	}
	return nil
}

// findMounts returns the mount points, other than the root, of the paths that the parameters name.
func (s *subject) findMounts(ctx context.Context) ([]string, error) {
	named := paths(s.given())
	return timelimit.Do(ctx, "the files of "+s.inst.Resource.String(), pathTimeout, func() ([]string, error) {
		var mounts []string
		for _, path := range named {
			if mount := mountOf(path); mount != "/" && !slices.Contains(mounts, mount) {
				mounts = append(mounts, mount)
			}
		}
		return mounts, nil
	})
}

// paths returns the parameter values that are absolute paths.
func paths(parameters map[string]string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Values(parameters)), func(v string) bool { return !filepath.IsAbs(v) })
}

// mountOf returns the mount point that holds a path, or that would hold it if it existed. A path that is itself a mount point
// belongs to that mount.
func mountOf(path string) string {
	for path = filepath.Clean(path); path != "/"; path = filepath.Dir(path) {
		if resolved, err := filepath.EvalSymlinks(path); err == nil {
			path = resolved
		}
		if isMountPoint(path) {
			break
		}
	}
	return path
}

func isMountPoint(path string) bool {
	var own, parent unix.Stat_t
	return unix.Stat(path, &own) == nil && unix.Stat(filepath.Dir(path), &parent) == nil && own.Dev != parent.Dev
}

// stillReadable returns an error if a mount has gone, or if a file is on a file system that was shut down but is still mounted.
func stillReadable(mounts, files []string) error {
	for _, path := range files {
		info, err := os.Stat(path)
		if err == nil && info.Mode().IsRegular() {
			var f *os.File
			if f, err = os.Open(path); err == nil {
				_ = f.Close()
			}
		}
		if failure, is := errors.AsType[*fs.PathError](err); is && (errors.Is(err, unix.EIO) || errors.Is(err, unix.ESTALE)) {
			return failure
		}
	}
	for _, mount := range mounts {
		if !isMountPoint(mount) {
			return fmt.Errorf("%s is no longer mounted", mount)
		}
	}
	return nil
}
