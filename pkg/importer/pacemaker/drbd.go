package pacemaker

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/manual"
)

// firstDRBDPort is the port that DRBD's documentation starts with.
const firstDRBDPort = 7788

var drbdDevice = regexp.MustCompile(`^/dev/drbd(?:(\d{1,4})|/by-res/([^/]+)(?:/0)?)$`)

func (p *primitive) isDRBD() bool {
	return p.class == "ocf" && p.agent == "drbd" && p.parent.shape == promotable
}

func (m *mount) onDRBD() bool { return strings.HasPrefix(m.device, "/dev/drbd") }

// replicatedDisks makes a ReplicatedDisk of each DRBD resource of the unit that has exactly one file system and two nodes.
func (im *importer) replicatedDisks(u *unit, all []*primitive, mounts []*mount) {
	if !u.promotable || len(u.allowed(im.c.nodes)) != 2 {
		return
	}
	resources := slices.DeleteFunc(slices.Clone(all), func(p *primitive) bool { return !p.isDRBD() })
	mounts = slices.DeleteFunc(slices.Clone(mounts), func(m *mount) bool { return !m.onDRBD() })
	for _, p := range resources {
		name := p.params.value("drbd_resource")
		// A device that is named by its minor could belong to any of the unit's DRBD resources.
		candidates := slices.DeleteFunc(slices.Clone(mounts), func(m *mount) bool {
			return strings.HasPrefix(m.device, "/dev/drbd/by-res/") && !strings.HasPrefix(m.device+"/", "/dev/drbd/by-res/"+name+"/")
		})
		if len(candidates) != 1 || candidates[0].obstacle != "" || candidates[0].fate != undecided || name == "" {
			continue
		}
		if parts := drbdDevice.FindStringSubmatch(candidates[0].device); parts != nil && (parts[2] != "" || len(resources) == 1) {
			im.replicatedDisk(p, candidates[0], parts[1])
		}
	}
}

// replicatedDisk imports DRBD and its file system. Quorate initialises a blank device, so the import must never guess a real one: it
// names a device that does not exist, and keeps the disk Offline.
func (im *importer) replicatedDisk(drbd *primitive, m *mount, minor string) {
	name := drbd.params.take("drbd_resource")
	number, err := strconv.Atoi(minor)
	guessed := "device and port are"
	if err != nil {
		number, guessed = 1000+im.replicated, "device, minor and port are"
	}
	disk := &v1alpha1.ReplicatedDisk{
		Minor: int32(number), Port: int32(firstDRBDPort + im.replicated%50000),
		MountPath: m.directory, FSType: m.fsType, Options: m.options, Fsck: m.take(),
	}
	im.replicated++
	im.keep(m.primitive, v1alpha1.TypeReplicatedDisk, v1alpha1.ResourceParameters{ReplicatedDisk: disk})
	disk.Device = "/dev/disk/by-id/backing-device-of-" + m.made.Name
	im.fold(drbd, m.primitive, "it replicates and mounts the disk")
	im.report.add(Todo, drbd.at, "before you apply it, copy them from drbdadm dump and update the Cluster's allowedResourceTypes; they are immutable. "+
		"Then follow \"Existing data\" in "+manual.URL+"resources/replicated-disks.md, which needs DRBD 8.4 with internal metadata",
		"the CIB does not have the configuration of DRBD resource %s: the %s placeholders in ReplicatedDisk %s", plain(name), guessed, m.made.Name)
	im.hold(m.primitive, m.at, "its device is a placeholder")
}
