// Package mpath reads and changes the queueing of dm-multipath maps, and adapts maps to a disk that has grown. It runs the tools
// that come with every multipath installation.
package mpath

import (
	"context"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/devmapper"
	"github.com/quorate/quorate/pkg/blockdev"
	"github.com/quorate/quorate/pkg/bounded"
)

// toolTimeout is above multipathd's default uxsock_timeout, so that its client reports a stuck daemon itself.
const toolTimeout = 5 * time.Second

func run(ctx context.Context, d blockdev.Device, name string, args ...string) (string, error) {
	return bounded.Do(ctx, name+" on "+d.Name, toolTimeout, func() (string, error) { return devmapper.Run(ctx, name, args...) })
}

func dmsetup(ctx context.Context, d blockdev.Device, verb string, args ...string) (string, error) {
	return bounded.Do(ctx, "dmsetup on "+d.Name, toolTimeout, func() (string, error) { return devmapper.Setup(ctx, d, verb, args...) })
}

// Queues reports whether the device is a map that now holds I/O while it has no path.
func Queues(ctx context.Context, d blockdev.Device) (bool, error) {
	if d.Kind != blockdev.Multipath {
		return false, nil
	}
	table, err := dmsetup(ctx, d, "table")
	return slices.Contains(strings.Fields(table), "queue_if_no_path"), err
}

// QueuesForever reports whether the device is a map whose queueing has no time limit. The kernel does not know the limit:
// multipathd counts the retries, and turns queueing off.
func QueuesForever(ctx context.Context, d blockdev.Device) (bool, error) {
	if queues, err := Queues(ctx, d); !queues {
		return false, err
	}
	maps, _ := run(ctx, d, "multipathd", "show", "maps", "raw", "format", "%d %Q") // without the daemon there is no limit
	return !limited(maps, d.Name), nil
}

// limited reads multipathd's list of maps. A limit is shown as "12 chk", or as "55 sec" while it runs out.
func limited(maps, name string) bool {
	for line := range strings.Lines(maps) {
		if f := strings.Fields(line); len(f) == 3 && f[0] == name {
			return f[2] == "chk" || f[2] == "sec"
		}
	}
	return false
}

// SetQueueing turns a map's queueing on or off. Turning it off fails the I/O that is queued. multipathd restores the configured
// setting at its next path check.
func SetQueueing(ctx context.Context, d blockdev.Device, on bool) error {
	message := "fail_if_no_path"
	if on {
		message = "queue_if_no_path"
	}
	_, err := dmsetup(ctx, d, "message", "0", message)
	return err
}

// InUse reports whether a device-mapper device exists, and whether it is mounted or open.
func InUse(ctx context.Context, d blockdev.Device) (exists, open bool) {
	count, err := dmsetup(ctx, d, "info", "--columns", "--noheadings", "--options", "open")
	return err == nil, err == nil && strings.TrimSpace(count) != "0"
}

// Resize has multipathd give the map the size of its paths.
func Resize(ctx context.Context, d blockdev.Device) error {
	_, err := run(ctx, d, "multipathd", "resize", "map", d.Name)
	return err
}

// UpdatePartitions reads the partition table of a map again. partition is one of its partitions.
func UpdatePartitions(ctx context.Context, host *blockdev.System, d, partition blockdev.Device) error {
	whole, err := host.MapName(d)
	if err != nil {
		return err
	}
	part, err := host.MapName(partition)
	if err != nil {
		return err
	}
	_, err = run(ctx, d, "kpartx", "-u", "-p", delimiter(filepath.Base(whole), filepath.Base(part)), whole)
	return err
}

// delimiter returns the text between a map's name and its partition's number. Distributions differ, and kpartx renames partitions
// to match the delimiter that it is given.
func delimiter(whole, partition string) string {
	return strings.TrimRight(strings.TrimPrefix(partition, whole), "0123456789")
}
