// Package unuseddisk finds the disks that a host sees and nothing uses: those that an operator may give to a resource. It looks and changes
// nothing, neither data nor reservations.
package unuseddisk

import (
	"context"
	"fmt"
	"os"
	"slices"
	"sort"
	"time"

	"github.com/moby/sys/mountinfo"

	"github.com/quorate/quorate/pkg/blockdev"
	"github.com/quorate/quorate/pkg/bounded"
	"github.com/quorate/quorate/pkg/filesystem"
	"github.com/quorate/quorate/pkg/reservation"
)

const (
	// stands is how long what is on a disk counts as known: it costs the disk a read of its beginning.
	stands = 10 * time.Minute
	// patience is how long a disk may take to answer. One that hangs is not told of.
	patience = 3 * time.Second
)

// Disk is one that nothing on this host uses.
type Disk struct {
	// Device is the name by which a resource names it: the same on all hosts.
	Device string
	// Identity is the disk's WWID, alike on all hosts that see it.
	Identity string
	// Size in bytes.
	Size int64
	// Reservations says that the disk answers to persistent reservations.
	Reservations bool
	// Holds is what is on the disk, for people; empty when its beginning is blank and nobody has a key there.
	Holds string
}

// Looker remembers what is on the disks. It is for one goroutine at a time; the zero value looks at this host.
type Looker struct {
	known map[string]known
}

type known struct {
	disk Disk
	at   time.Time
}

// Look returns the disks in the order of their names. A disk without a name that is unique in the world is left out: nobody could tell it from
// others on the next host.
func (l *Looker) Look(ctx context.Context, now time.Time) ([]Disk, error) {
	host := blockdev.Host()
	devices, err := host.Unused()
	if err != nil || len(devices) == 0 {
		return nil, err
	}
	mounts, err := mountinfo.GetMounts(nil)
	if err != nil {
		return nil, fmt.Errorf("listing the mounted disks: %w", err)
	}
	var disks []Disk
	seen := map[string]known{}
	for _, d := range devices {
		name := host.ByID(d)
		identity, _, err := host.Identity(d)
		mounted := slices.ContainsFunc(mounts, func(m *mountinfo.Info) bool { return m.Major == int(d.Major) && m.Minor == int(d.Minor) })
		if name == "" || err != nil || identity == "" || mounted {
			continue // a path of a multipath device is an error here
		}
		k := l.known[name]
		if k.at.IsZero() || now.Sub(k.at).Abs() >= stands {
			k = known{disk: Disk{Device: name, Identity: identity}, at: now}
			k.disk.Reservations, k.disk.Holds = look(ctx, d)
		}
		k.disk.Size = host.Size(d)
		seen[name] = k
		disks = append(disks, k.disk)
	}
	l.known = seen
	sort.Slice(disks, func(i, j int) bool { return disks[i].Device < disks[j].Device })
	return disks, nil
}

// look asks the disk who has a key on it, and reads its beginning.
func look(ctx context.Context, d blockdev.Device) (reservations bool, holds string) {
	status, err := bounded.Do(ctx, "reading the reservations of unused disk "+d.Path, patience, func() (reservation.Status, error) {
		disk, err := reservation.OpenDisk(d.Path)
		if err != nil {
			return reservation.Status{}, err
		}
		return disk.ReadStatus(ctx)
	})
	reservations = err == nil
	if len(status.Keys) > 0 {
		return reservations, fmt.Sprintf("reservation keys: %d", len(status.Keys))
	}
	found, err := bounded.Do(ctx, "reading the first blocks of unused disk "+d.Path, patience, func() (filesystem.Finding, error) {
		file, err := os.Open(d.Path)
		if err != nil {
			return filesystem.Finding{}, err
		}
		defer file.Close()
		return filesystem.Look(file)
	})
	switch {
	case err != nil:
		return reservations, "cannot be read: " + err.Error()
	case found.Blank:
		return reservations, ""
	case found.Name != "":
		return reservations, found.Name
	}
	return reservations, "unknown data"
}
