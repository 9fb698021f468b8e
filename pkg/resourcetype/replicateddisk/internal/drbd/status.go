// Package drbd configures and observes devices of the DRBD 8.4 kernel module, through drbd-utils and /proc/drbd.
package drbd

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Major is the major number of all DRBD devices.
const Major = 147

// DiskState is DRBD's opinion of one copy.
type DiskState string

// The disk states that Quorate tells apart.
const (
	// Inconsistent is a new copy, or one that is partly synchronised.
	Inconsistent DiskState = "Inconsistent"
	// Outdated is intact, but DRBD knows of newer data.
	Outdated DiskState = "Outdated"
	// Consistent is intact, and has not met its peer since it was attached.
	Consistent DiskState = "Consistent"
	// UpToDate was current when it last had a connection, or was promoted since.
	UpToDate DiskState = "UpToDate"
)

// Status is the state of one device. The zero value is a minor that does not exist.
type Status struct {
	Exists bool
	// Connection is DRBD's connection state; empty if the device has no network configuration.
	Connection           string
	Primary, PeerPrimary bool
	Disk, PeerDisk       DiskState
	// Frozen is true while DRBD holds back all I/O.
	Frozen      bool
	SyncPercent int32
	// LocalPending, PeerPending and ApplicationPending say that requests wait for the backing device, wait for the
	// peer, and have not been returned to their sender. A frozen device still counts those that a lost peer lacks.
	LocalPending, PeerPending, ApplicationPending bool
}

var unconnected = []string{
	"", "Disconnecting", "Unconnected", "Timeout", "BrokenPipe", "NetworkFailure", "ProtocolError", "TearDown", "WFConnection", "WFReportParams",
}

// Connected reports whether the handshake with the peer has succeeded.
func (s Status) Connected() bool { return !slices.Contains(unconnected, s.Connection) }

// StandAlone reports whether the device neither has a connection nor seeks one.
func (s Status) StandAlone() bool { return s.Connection == "" }

// Listening reports whether the device waits for its peer.
func (s Status) Listening() bool { return s.Connection == "WFConnection" }

// Attached reports whether the device uses its backing device.
func (s Status) Attached() bool {
	return slices.Contains([]DiskState{Inconsistent, Outdated, Consistent, UpToDate}, s.Disk)
}

// Mirrored reports whether the peer has all data and receives every write.
func (s Status) Mirrored() bool { return s.Connected() && s.PeerDisk == UpToDate && !s.Frozen }

// ErrVersion says that the loaded module is not DRBD 8.4.
var ErrVersion = errors.New("the loaded DRBD module is not version 8.4")

var (
	deviceLine = regexp.MustCompile(`^ *(\d+): cs:(\w+)(?: ro:(\w+)/(\w+) ds:(\w+)/(\w+) [ABC ] ([rs]))?`)
	countLine  = regexp.MustCompile(` lo:(-?\d+) pe:(-?\d+) ua:-?\d+ ap:(-?\d+)`)
	syncLine   = regexp.MustCompile(`sync'ed: *(\d{1,3})\.`)
)

// ParseStatus finds a minor in the content of /proc/drbd.
func ParseStatus(proc string, minor int32) (Status, error) {
	if !strings.HasPrefix(proc, "version: 8.4.") {
		first, _, _ := strings.Cut(proc, "\n")
		return Status{}, fmt.Errorf("%w (%.60q)", ErrVersion, first)
	}
	var s Status
	for line := range strings.Lines(proc) {
		switch m := deviceLine.FindStringSubmatch(line); {
		case m != nil && s.Exists:
			return s, nil
		case m != nil && m[1] == strconv.Itoa(int(minor)):
			if m[2] != "Unconfigured" && m[3] == "" {
				return Status{}, fmt.Errorf("cannot parse this line of /proc/drbd: %.120q", line)
			}
			s = statusOf(m)
		case s.Exists:
			if m := countLine.FindStringSubmatch(line); m != nil {
				s.LocalPending, s.PeerPending, s.ApplicationPending = m[1] != "0", m[2] != "0", m[3] != "0"
			}
			if m := syncLine.FindStringSubmatch(line); m != nil {
				percent, _ := strconv.ParseInt(m[1], 10, 32)
				s.SyncPercent = int32(min(percent, 100))
			}
		}
	}
	return s, nil
}

func statusOf(m []string) Status {
	s := Status{
		Exists: true, Primary: m[3] == "Primary", PeerPrimary: m[4] == "Primary", Disk: DiskState(m[5]), PeerDisk: DiskState(m[6]), Frozen: m[7] == "s",
	}
	if m[2] != "StandAlone" && m[2] != "Unconfigured" {
		s.Connection = m[2]
	}
	return s
}
