package backend

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"strconv"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/pkg/resourcetype"
)

const versionTimeout = 10 * time.Second

// Version is the release of a file server. The zero Version is an unknown one.
type Version struct {
	Major int `json:"major"`
	Minor int `json:"minor"`
}

func (v Version) String() string { return fmt.Sprintf("%d.%d", v.Major, v.Minor) }

// Before reports whether v is known to be older than a release. An unknown version counts as the newest: both servers skip settings
// that they do not know, and a changed banner must not prevent a failover.
func (v Version) Before(major, minor int) bool {
	return v != Version{} && (v.Major < major || v.Major == major && v.Minor < minor)
}

var banner = regexp.MustCompile(`(?m)^(?:Version |NFS-Ganesha Release = V?)(\d{1,4})(?:\.(\d{1,4}))?`)

func parseVersion(output string) (v Version) {
	if match := banner.FindStringSubmatch(output); match != nil {
		v.Major, _ = strconv.Atoi(match[1])
		v.Minor, _ = strconv.Atoi(match[2]) // a development version has none
	}
	return v
}

// Software reads the installed version of a server. It runs the program again only when the file has changed, so the host's regular
// checks spare a failover that time.
type Software struct {
	// Name is the product's name, and Flag makes its program print the version.
	Name, Flag string
	Oldest     Version

	mu      sync.Mutex
	file    os.FileInfo
	version Version
}

// Version returns the version of the program at path. It fails if that is too old, or if the program is broken.
func (s *Software) Version(ctx context.Context, path string) (Version, error) {
	v, err := s.read(ctx, path)
	if code, _ := proc.ExitCode(err); code > 0 { // a timeout says nothing about the program
		return v, fmt.Errorf("%s does not run on this host; reinstall it: %w", s.Name, err)
	}
	if v.Before(s.Oldest.Major, s.Oldest.Minor) {
		return v, fmt.Errorf("this host has %s %s, which is not supported: install version %s or later", s.Name, v, s.Oldest)
	}
	return v, nil
}

// Check is Version for Backend.Check.
func (s *Software) Check(ctx context.Context, path string) []resourcetype.Problem {
	if _, err := s.Version(ctx, path); err != nil {
		return []resourcetype.Problem{{Reason: typespec.ProblemUnsupported, Object: s.Name, Message: err.Error()}}
	}
	return nil
}

func (s *Software) read(ctx context.Context, path string) (Version, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	file, err := os.Stat(path)
	if err != nil {
		return Version{}, err
	}
	if os.SameFile(file, s.file) && file.ModTime().Equal(s.file.ModTime()) {
		return s.version, nil
	}
	ctx, cancel := context.WithTimeout(ctx, versionTimeout)
	defer cancel()
	output, err := proc.Output(ctx, proc.Command{Path: path, Args: []string{s.Flag}})
	if err != nil {
		return Version{}, err
	}
	s.file = file
	s.version = parseVersion(output)
	return s.version, nil
}
