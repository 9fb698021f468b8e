package fileshare

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/internal/typespec/sharedisk"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
	"github.com/quorate/quorate/pkg/resourcetype/internal/datadir"
)

const (
	// maxName is the longest share name in characters, as in the API.
	maxName = 80
	// maxSubdirectories bounds what clients can make the server export by creating directories.
	maxSubdirectories = 10000
	// rescanDelay collects a burst of changes into one reload. rescanInterval is used where inotify is not available, and after errors.
	rescanDelay, rescanInterval = 50 * time.Millisecond, time.Second
)

// directory is a subdirectory of a share.
type directory struct {
	Name   string `json:"name"`
	Handle string `json:"handle,omitempty"`
	// Born is the creation time in nanoseconds, or 0 if the file system has none.
	Born int64 `json:"born,omitempty"`
	// Refused says why the name cannot be a share's.
	Refused string `json:"refused,omitempty"`
}

// rescan is scan for a share that is online.
func (m *member) rescan() error {
	if !m.Spec.Subdirectories {
		m.Subdirectories = nil
		return nil
	}
	return m.scan()
}

// scan identifies the share's directory and lists the subdirectories. Links and names that begin with a dot are left out.
func (m *member) scan() error {
	dir, handle, err := m.open()
	if err != nil {
		return err
	}
	defer func() { _ = dir.Close() }()
	m.Handle, m.Subdirectories = handle, nil
	if !m.Spec.Subdirectories {
		return nil
	}
	entries, err := dir.ReadDir(-1)
	if err != nil {
		return err
	}
	for _, e := range entries {
		ofFileSystem := m.Spec.Path == m.Mount && e.Name() == "lost+found"
		if !e.IsDir() || strings.HasPrefix(e.Name(), ".") || ofFileSystem {
			continue
		}
		d, err := inspect(dir, e.Name())
		if errors.Is(err, os.ErrNotExist) {
			continue
		}
		if err != nil {
			return err
		}
		m.Subdirectories = append(m.Subdirectories, d)
	}
	slices.SortFunc(m.Subdirectories, func(a, b directory) int { return cmp.Or(cmp.Compare(a.Born, b.Born), cmp.Compare(a.Name, b.Name)) })
	m.Subdirectories = bounded(m.Subdirectories)
	return nil
}

// bounded keeps the first usable and the first refused directories. The list is saved in the run directory, which clients must not
// be able to fill. It stays longer than any limit on sharing, so that the excess is reported.
func bounded(all []directory) []directory {
	count := map[bool]int{}
	return slices.DeleteFunc(all, func(d directory) bool {
		count[d.Refused == ""]++
		return count[d.Refused == ""] > 2*maxSubdirectories
	})
}

func inspect(parent *os.File, name string) (d directory, err error) {
	if d.Refused = checkName(name); d.Refused != "" {
		d.Name = strings.ToValidUTF8(name, "?")
		return d, nil
	}
	var stat unix.Statx_t
	if err := unix.Statx(int(parent.Fd()), name, unix.AT_SYMLINK_NOFOLLOW, unix.STATX_BTIME, &stat); err != nil {
		return d, &os.PathError{Op: "statx", Path: parent.Name() + "/" + name, Err: err}
	}
	d.Name, d.Born = name, time.Unix(stat.Btime.Sec, int64(stat.Btime.Nsec)).UnixNano()
	if stat.Attributes&unix.STATX_ATTR_MOUNT_ROOT != 0 {
		d.Refused = "another file system is mounted there"
		return d, nil
	}
	d.Handle, err = handleOf(parent, name)
	return d, err
}

// checkName applies the API's rules for shareName to the name of a subdirectory.
func checkName(name string) string {
	const forbidden = `/\[]:|<>+=;,?*"`
	switch {
	case !utf8.ValidString(name) || strings.ContainsFunc(name, unicode.IsControl):
		return "the name is not printable UTF-8"
	case strings.ContainsAny(name, forbidden):
		return "the name contains one of " + forbidden
	case utf8.RuneCountInString(name) > maxName:
		return fmt.Sprintf("the name is longer than %d characters", maxName)
	}
	return ""
}

func keyOf(traits backend.Traits, name string) string {
	if traits.Key == nil {
		return name
	}
	return traits.Key(name)
}

// resolve gives each name to one directory, the same on every host: a shareName wins over a subdirectory, and an older subdirectory
// over a newer one. skipped has the reasons for the others, by resource.
func resolve(members []member, traits backend.Traits) (shares []backend.Share, skipped map[string][]string) {
	type claim struct {
		directory
		member int
	}
	var claims []claim
	limit := cmp.Or(traits.MaxSubdirectories, maxSubdirectories)
	taken, skipped := map[string]string{}, map[string][]string{}
	for i, m := range members {
		shares = append(shares, backend.Share{
			Resource: m.Resource, Spec: m.Spec, Exports: []backend.Export{{Name: m.Spec.ShareName, Path: m.Spec.Path, Handle: m.Handle}},
			WholeDisk: m.Spec.Path == m.Mount,
		})
		taken[keyOf(traits, m.Spec.ShareName)] = m.Spec.Path
		for _, d := range m.Subdirectories {
			claims = append(claims, claim{d, i})
		}
	}
	slices.SortFunc(claims, func(a, b claim) int {
		return cmp.Or(cmp.Compare(a.Born, b.Born), cmp.Compare(a.Name, b.Name), cmp.Compare(members[a.member].Resource.Name, members[b.member].Resource.Name))
	})
	for _, c := range claims {
		share, key, why := &shares[c.member], keyOf(traits, c.Name), c.Refused
		if why == "" && traits.CheckName != nil {
			if err := traits.CheckName(c.Name); err != nil {
				why = err.Error()
			}
		}
		switch {
		case why != "":
		case taken[key] != "":
			why = "the name is in use for " + taken[key]
		case len(share.Exports) > limit:
			why = fmt.Sprintf("at most %d are shared", limit)
		default:
			taken[key] = share.Spec.Path + "/" + c.Name
			share.Exports = append(share.Exports, backend.Export{Name: c.Name, Path: taken[key], Handle: c.Handle})
			continue
		}
		skipped[share.Resource.UID] = append(skipped[share.Resource.UID], fmt.Sprintf("%q: %s", c.Name, why))
	}
	return shares, skipped
}

// followSubdirectories updates the server whenever a subdirectory appears or disappears, until ctx ends.
func (s *share) followSubdirectories(ctx context.Context) {
	changed, err := watchDirectory(ctx, &member{Spec: *s.spec, Mount: sharedisk.Holder(s.spec.Path, s.inst.Disks)})
	if err != nil {
		s.inst.Log.Info("Polling for subdirectories, because inotify is unavailable", "reason", err.Error())
	}
	for {
		var retry <-chan time.Time
		// Maintain reports an error that persists.
		if err := s.update(ctx, func(_ *state, own *member) error { return own.rescan() }); err != nil || changed == nil {
			retry = time.After(rescanInterval)
		}
		select {
		case <-ctx.Done():
			return
		case <-retry:
		case <-changed:
		}
		if tick.Sleep(ctx, rescanDelay) != nil {
			return
		}
	}
}

// watchDirectory signals changes of the subdirectories of a share. The watch does not keep the disk from being unmounted.
func watchDirectory(ctx context.Context, m *member) (<-chan struct{}, error) {
	dir, _, err := m.open()
	if err != nil {
		return nil, err
	}
	defer func() { _ = dir.Close() }()
	fd, err := unix.InotifyInit1(unix.IN_CLOEXEC | unix.IN_NONBLOCK)
	if err != nil {
		return nil, err
	}
	events := os.NewFile(uintptr(fd), "inotify")
	if _, err := unix.InotifyAddWatch(fd, datadir.Name(dir), unix.IN_CREATE|unix.IN_DELETE|unix.IN_MOVE|unix.IN_ONLYDIR); err != nil {
		return nil, errors.Join(err, events.Close())
	}
	context.AfterFunc(ctx, func() { _ = events.Close() })
	changed := make(chan struct{}, 1)
	go func() {
		buffer := make([]byte, 16<<10)
		for {
			n, err := events.Read(buffer)
			if err != nil {
				return
			}
			if concernsDirectory(buffer[:n]) {
				select {
				case changed <- struct{}{}:
				default:
				}
			}
		}
	}()
	return changed, nil
}

// concernsDirectory reports whether a batch of inotify events has one about a directory, or says that events were lost.
func concernsDirectory(events []byte) bool {
	for len(events) >= unix.SizeofInotifyEvent {
		mask, length := binary.NativeEndian.Uint32(events[4:]), binary.NativeEndian.Uint32(events[12:])
		if mask&(unix.IN_ISDIR|unix.IN_Q_OVERFLOW) != 0 {
			return true
		}
		events = events[min(len(events), unix.SizeofInotifyEvent+int(length)):]
	}
	return false
}
