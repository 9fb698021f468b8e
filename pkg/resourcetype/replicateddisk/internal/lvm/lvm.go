// Package lvm takes snapshots of a backing device that is a logical volume.
package lvm

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/devmapper"
	"github.com/quorate/quorate/internal/kept"
	"github.com/quorate/quorate/internal/outside"
	"github.com/quorate/quorate/pkg/blockdev"
)

const (
	// OptOutTag is the LVM tag with which an operator turns a volume's snapshots off.
	OptOutTag = "quorate-no-snapshots"
	// skipDRBD keeps LVM from scanning DRBD devices, because it would hang on a frozen one.
	skipDRBD = `devices { filter=["r|^/dev/drbd|"] }`
	columns  = "lv_kernel_major,lv_kernel_minor,vg_name,lv_name,lv_size,lv_tags,vg_free,pool_lv,segtype," +
		"data_percent,metadata_percent"
	// A classic snapshot needs 16 bytes for each chunk, and a header.
	chunkSize, chunkOverhead, headerSize = 64 << 10, 16, 1 << 20
	// maxMetadataPercent is how full a thin pool's metadata may be.
	maxMetadataPercent = 75

	// restoreScript refuses an open volume. LVM would postpone the merge, and revert the volume at its next activation.
	restoreScript = `if [ "$(lvm lvs --config "$1" --noheadings --binary -o lv_device_open "$2")" -eq 0 ]; then
  exec lvm lvconvert --config "$1" --merge --interval 1 "$3"
fi
echo "$2 is in use or inactive: take its group offline, and leave the volume active" >&2
exit 1`
)

// IsVolume reports whether a device is a logical volume. It starts no process.
func IsVolume(path string) (bool, error) {
	device, err := findDevice(path)
	return device.Kind == blockdev.Volume, err
}

func findDevice(path string) (blockdev.Device, error) {
	return outside.Observe("find device", path, func() (blockdev.Device, error) { return blockdev.Host().Find(path) })
}

// Volume is a logical volume at the time of Find.
type Volume struct {
	own row
	// group has all volumes of its volume group by name.
	group map[string]row
}

// row is one volume in the report of lvs, by column.
type row map[string]string

// number returns NaN for anything else, so that every comparison fails.
func (r row) number(column string) float64 {
	value, err := strconv.ParseFloat(strings.Replace(r[column], ",", ".", 1), 64) // LVM follows the locale
	if err != nil {
		return math.NaN()
	}
	return value
}

// Find describes the logical volume at a path.
func Find(ctx context.Context, path string) (Volume, error) {
	device, err := findDevice(path)
	if err != nil {
		return Volume{}, err
	}
	report, err := run(ctx, "lvs", "--reportformat", "json", "--units", "b", "--nosuffix", "--options", columns)
	if err != nil {
		return Volume{}, err
	}
	return parse(report, fmt.Sprintf("%d:%d", device.Major, device.Minor))
}

func parse(report, number string) (Volume, error) {
	var output struct{ Report []map[string][]row }
	if err := json.Unmarshal([]byte(report), &output); err != nil {
		return Volume{}, fmt.Errorf("reading the output of lvs: %w", err)
	}
	var rows []row
	for _, part := range output.Report {
		rows = slices.Concat(rows, part["lv"], part["seg"])
	}
	i := slices.IndexFunc(rows, func(r row) bool { return r["lv_kernel_major"]+":"+r["lv_kernel_minor"] == number })
	if i < 0 {
		return Volume{}, errors.New("lvs does not list the volume: check LVM's global_filter and devices file")
	}
	v := Volume{own: rows[i], group: map[string]row{}}
	for _, r := range rows {
		if r["vg_name"] == v.own["vg_name"] {
			v.group[r["lv_name"]] = r
		}
	}
	return v, nil
}

func (v Volume) qualified(name string) string { return v.own["vg_name"] + "/" + name }

// Thin reports whether the volume is in a thin pool.
func (v Volume) Thin() bool { return v.own["segtype"] == "thin" }

// OptedOut reports whether the volume has OptOutTag.
func (v Volume) OptedOut() bool {
	return slices.Contains(strings.Split(v.own["lv_tags"], ","), OptOutTag)
}

// Has reports whether a snapshot that Describe has described exists.
func (v Volume) Has(snapshot kept.External) bool {
	return v.group[filepath.Base(snapshot.Location)] != nil
}

// snapshotBytes allows for a change of every block. A classic snapshot that overflows is lost, and a full thin pool
// stops the volume itself.
func (v Volume) snapshotBytes() float64 {
	size := v.own.number("lv_size")
	return size + size/chunkSize*chunkOverhead + headerSize
}

// CheckRoom returns kept.ErrNoRoom if a snapshot could run out of space.
func (v Volume) CheckRoom() error {
	where := "the volume group " + v.own["vg_name"]
	free := v.own.number("vg_free")
	if v.Thin() {
		pool := v.group[v.own["pool_lv"]]
		where = "the thin pool " + v.qualified(v.own["pool_lv"])
		free = pool.number("lv_size") * (1 - pool.number("data_percent")/100)
		if pool.number("metadata_percent") > maxMetadataPercent {
			return fmt.Errorf("%w: the metadata of %s is over %d%% full", kept.ErrNoRoom, where, maxMetadataPercent)
		}
	}
	if free >= v.snapshotBytes() {
		return nil
	}
	return fmt.Errorf("%w: %s needs %.0f MiB free", kept.ErrNoRoom, where, math.Ceil(v.snapshotBytes()/(1<<20)))
}

// Describe says how to restore and discard the snapshot with a name.
func (v Volume) Describe(name string) kept.External {
	return kept.External{
		Location: "/dev/" + v.qualified(name),
		Restore:  []string{"sh", "-c", restoreScript, "sh", skipDRBD, v.qualified(v.own["lv_name"]), v.qualified(name)},
		// Unlike a name, a tag may match nothing.
		Discard: []string{"lvm", "lvremove", "--config", skipDRBD, "--yes", "@" + name},
	}
}

// Snapshot creates a snapshot.
func (v Volume) Snapshot(ctx context.Context, name string) error {
	args := []string{"--snapshot", "--name", name, "--addtag", name, v.qualified(v.own["lv_name"])}
	if !v.Thin() {
		size := fmt.Sprintf("%.0fk", math.Ceil(v.snapshotBytes()/1024))
		args = append(args, "--size", size, "--chunksize", fmt.Sprintf("%dk", chunkSize/1024))
	}
	_, err := run(ctx, "lvcreate", args...)
	return err
}

func run(ctx context.Context, command string, args ...string) (string, error) {
	return devmapper.Run(ctx, "lvm", append([]string{command, "--config", skipDRBD}, args...)...)
}
