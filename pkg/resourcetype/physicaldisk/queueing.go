package physicaldisk

import (
	"context"
	"sync"
	"time"

	"github.com/go-logr/logr"

	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/blockdev"
	"github.com/quorate/quorate/pkg/internal/mpath"
	"github.com/quorate/quorate/pkg/reservation"
)

const (
	// drainInterval is how often queueing is turned off again, because multipathd turns it back on at each path check.
	drainInterval = 500 * time.Millisecond
	// drainLimit ends a drain whose device stays open. Other partitions of the disk may be in service.
	drainLimit = 10 * time.Minute
)

// drains fails the I/O that multipath has queued for devices that are being stopped by force (O28). With queue_if_no_path and no
// path, neither the file system's shutdown nor the exit of a killed process would ever finish. The zero value is ready to use.
type drains struct {
	mu sync.Mutex
	// running holds, by the resource's device, a function that ends the drain and waits for it.
	running map[string]func()
}

// start keeps queueing off on the disks below a device until the device is closed. It does not wait for that.
func (d *drains) start(log logr.Logger, r record) {
	maps := multipathMaps(r.Disks)
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(maps) == 0 || d.running[r.Device] != nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), drainLimit)
	done := make(chan struct{})
	if d.running == nil {
		d.running = map[string]func(){}
	}
	d.running[r.Device] = func() { cancel(); <-done }
	go func() {
		defer close(done)
		defer cancel()
		var admissions sync.WaitGroup
		for _, m := range maps {
			admissions.Go(func() { finishAdmission(ctx, log, m) })
		}
		drain(ctx, log, r, maps)
		admissions.Wait()
		d.mu.Lock()
		defer d.mu.Unlock()
		delete(d.running, r.Device)
	}()
}

// finishAdmission releases the I/O of a map that a dead agent has left suspended, which would block the stop too.
func finishAdmission(ctx context.Context, log logr.Logger, m blockdev.Device) {
	for {
		err := reservation.FinishAdmission(ctx, m)
		if err == nil || tick.Sleep(ctx, drainInterval) != nil {
			return
		}
		log.V(1).Info("Failed to resume a multipath map; the forced stop may hang", "disk", m.Path, "error", err.Error())
	}
}

// stop returns when the device's queueing has been restored.
func (d *drains) stop(device string) {
	d.mu.Lock()
	stop := d.running[device]
	d.mu.Unlock()
	if stop != nil {
		stop()
	}
}

func multipathMaps(disks []string) []blockdev.Device {
	var maps []blockdev.Device
	for _, disk := range disks {
		if d, err := blockdev.Host().Find(disk); err == nil && d.Kind == blockdev.Multipath {
			maps = append(maps, d)
		}
	}
	return maps
}

// needsDrain reports whether the stop may still wait for I/O. To deactivate a volume, LVM reads the disk after the volume is closed.
func (r record) needsDrain(ctx context.Context) bool {
	exists, open := mpath.InUse(ctx, blockdev.Device{Name: r.Device, Major: r.Major, Minor: r.Minor})
	return open || exists && r.Volume != nil
}

// drain turns queueing off while the device is in use, and restores it. If the agent dies in between, multipathd restores it.
func drain(ctx context.Context, log logr.Logger, r record, maps []blockdev.Device) {
	changed := map[blockdev.Device]bool{}
	for ctx.Err() == nil && r.needsDrain(ctx) {
		for _, m := range maps {
			queues, err := mpath.Queues(ctx, m)
			if queues {
				changed[m] = true
				err = mpath.SetQueueing(context.WithoutCancel(ctx), m, false) // it must not overtake the restore
			}
			if err != nil && ctx.Err() == nil {
				log.V(1).Info("Failed to turn off multipath queueing; the forced stop may hang", "disk", m.Path, "error", err.Error())
			}
		}
		_ = tick.Sleep(ctx, drainInterval) // the loop checks ctx
	}
	for m := range changed {
		if err := mpath.SetQueueing(context.WithoutCancel(ctx), m, true); err != nil {
			log.Error(err, "Failed to restore multipath queueing; I/O fails while the disk has no path", "disk", m.Path)
		}
	}
}
