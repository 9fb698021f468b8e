package pacemaker

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/manual"
)

// Bounds of the API.
const (
	maxPath         = 256
	maxMountOptions = 32
)

// allowDevice ends the remedies that change a disk's device.
const allowDevice = ", and put the same name into devices of the Cluster's allowedResourceTypes"

// lvmName is what LVM and the API allow.
var lvmName = regexp.MustCompile(`^[A-Za-z0-9_+.][A-Za-z0-9_+.-]{0,126}$`)

// mount is what a Filesystem primitive mounts.
type mount struct {
	*primitive
	device, directory, fsType string
	options                   []string
	// obstacle says why Quorate's disk types cannot mount it.
	obstacle string
}

func readMount(p *primitive) *mount {
	m := &mount{primitive: p, device: strings.TrimSpace(p.params.value("device")), fsType: p.params.value("fstype")}
	for prefix, directory := range map[string]string{"-U": "by-uuid", "UUID=": "by-uuid", "-L": "by-label", "LABEL=": "by-label"} {
		if rest, ok := strings.CutPrefix(m.device, prefix); ok {
			m.device = "/dev/disk/" + directory + "/" + strings.Trim(strings.TrimSpace(rest), `"`)
		}
	}
	options := p.params.value("options")
	m.options = strings.Fields(strings.ReplaceAll(options, ",", " "))
	device, isDevice := absolute(m.device)
	directory, isDirectory := absolute(p.params.value("directory"))
	switch {
	case m.fsType != "xfs" && m.fsType != "ext4":
		m.obstacle = "its file system is not ext4 or XFS"
	case !isDevice || !strings.HasPrefix(device, "/dev/") || isSecret("", device):
		m.obstacle = "its device is not in /dev"
	case !isDirectory || path.Dir(directory) == "/":
		m.obstacle = "its mount point is not below a directory that mountRoots can name, such as /srv"
	case isSecret("", options) || len(m.options) > maxMountOptions || slices.ContainsFunc(m.options, func(o string) bool { return len(o) > 128 }):
		m.obstacle = "its mount options have a secret or are too long"
	case p.parent.shape == promotable:
		m.obstacle = "it is in a promotable clone"
	default:
		m.device, m.directory = device, directory
	}
	return m
}

// take marks the parameters that a disk type carries over, and returns the fsck policy.
func (m *mount) take() v1alpha1.FsckPolicy {
	for _, name := range []string{"device", "directory", "fstype", "options"} {
		m.params.take(name)
	}
	policy, ok := map[string]v1alpha1.FsckPolicy{"force": v1alpha1.FsckForce, "no": v1alpha1.FsckSkip, "auto": ""}[m.params.value("run_fsck")]
	if ok {
		m.params.take("run_fsck")
	}
	return policy
}

// disks makes the PhysicalDisks and ReplicatedDisks of a unit. The other mounts and volume groups stay undecided.
func (im *importer) disks(u *unit, all []*primitive) {
	var mounts []*mount
	var volumeGroups []*primitive
	for _, p := range all {
		if p.is("Filesystem") {
			mounts = append(mounts, readMount(p))
		} else if volumeGroupOf(p) != "" && p.parent.shape != promotable {
			volumeGroups = append(volumeGroups, p)
		}
	}
	im.replicatedDisks(u, all, mounts)
	// What lies on a DRBD device cannot be reserved, and the CIB does not say which volume groups do.
	if !slices.ContainsFunc(all, func(p *primitive) bool { return p.isDRBD() && p.fate == undecided }) {
		im.physicalDisks(mounts, volumeGroups)
	}
}

func (im *importer) physicalDisks(mounts []*mount, volumeGroups []*primitive) {
	inGroup := map[*mount]bool{}
	for _, vg := range volumeGroups {
		volumes := slices.DeleteFunc(slices.Clone(mounts), func(m *mount) bool { return logicalVolume(m.device, volumeGroupOf(vg)) == "" || inGroup[m] })
		for _, m := range volumes {
			inGroup[m] = true
		}
		if !isClustered(vg) && !slices.ContainsFunc(volumes, func(m *mount) bool { return m.obstacle != "" }) {
			im.logicalVolumes(vg, volumes)
		}
	}
	for _, m := range mounts {
		if m.fate == undecided && m.obstacle == "" && !inGroup[m] && !m.onDRBD() {
			im.physicalDisk(m, m.device, nil)
			if !strings.HasPrefix(m.device, "/dev/disk/by-id/") && !strings.HasPrefix(m.device, "/dev/mapper/") {
				im.report.add(Todo, m.params.at("device", m.at), "use the disk's name in /dev/disk/by-id (wwn-..., scsi-...), which is the same on all hosts"+allowDevice,
					"%s uses %s, a name that does not identify the disk itself", m.id, m.device)
			}
		}
	}
}

func (im *importer) physicalDisk(m *mount, device string, lvm *v1alpha1.LVM) {
	im.keep(m.primitive, v1alpha1.TypePhysicalDisk, v1alpha1.ResourceParameters{PhysicalDisk: &v1alpha1.PhysicalDisk{
		Device: device, LVM: lvm, MountPath: m.directory, FSType: m.fsType, Options: m.options, Fsck: m.take(),
	}})
}

// logicalVolumes makes a PhysicalDisk of each mounted volume of a volume group, or of the one raw volume that its primitive names.
func (im *importer) logicalVolumes(p *primitive, volumes []*mount) {
	vg := volumeGroupOf(p)
	device := "/dev/disk/by-id/physical-volume-of-" + vg
	for _, m := range volumes {
		im.physicalDisk(m, device, &v1alpha1.LVM{VolumeGroup: vg, LogicalVolume: logicalVolume(m.device, vg)})
	}
	switch {
	case len(volumes) > 0:
		im.fold(p, volumes[0].primitive, "a disk activates its own logical volume, and no other of the volume group")
	case lvmName.MatchString(p.params.value("lvname")):
		im.keep(p, v1alpha1.TypePhysicalDisk, v1alpha1.ResourceParameters{PhysicalDisk: &v1alpha1.PhysicalDisk{
			Device: device, LVM: &v1alpha1.LVM{VolumeGroup: vg, LogicalVolume: p.params.take("lvname")},
		}})
	default:
		return
	}
	p.params.take(volumeGroupParameter(p))
	if p.params.value("vg_access_mode") == "system_id" {
		p.params.take("vg_access_mode")
	}
	im.report.add(Todo, p.at, "set device to a physical volume of "+vg+" (pvs), by its name in /dev/disk/by-id"+allowDevice,
		"the CIB does not name the disks of volume group %s: the manifest has the placeholder %s", vg, device)
}

// filesystem handles a mount that did not become a disk.
func (im *importer) filesystem(u *unit, p *primitive) {
	m := readMount(p)
	switch {
	case m.fsType == "gfs2" || m.fsType == "ocfs2":
		im.drop(p, "use one disk for each group, or a file server", "%s: the cluster file system %s needs Corosync's lock manager", p.id, m.fsType)
		return
	case m.fromServer() || m.fsType == "none" || m.fsType == "tmpfs":
		im.report.add(Note, p.at, "", "%s mounts no disk: it keeps its OCF agent", p.id)
	case u.balanced:
		im.drop(p, "use one disk for each group, or a file server", "%s mounts a disk on several nodes at once: a disk has one owner", p.id)
		return
	case m.onDRBD() && !slices.ContainsFunc(u.primitives(), (*primitive).isDRBD):
		im.hold(p, p.at, "it is on the DRBD device %s, and no DRBD resource is in its group", plain(m.device))
	case m.obstacle != "":
		im.diskByAgent(p, m.obstacle)
	default:
		im.diskByAgent(p, "its volume group or DRBD device does")
	}
	im.ocf(p)
}

func (im *importer) diskByAgent(p *primitive, why string) {
	im.report.add(Todo, p.at, "give every node a watchdog or power fencing, or replace it with one of Quorate's disks ("+manual.URL+"resources/disks.md)",
		"%s keeps its OCF agent, because %s: no reservation protects the disk", p.id, why)
}

// volumeGroup handles a volume group that did not become a disk.
func (im *importer) volumeGroup(u *unit, p *primitive) {
	if u.balanced || isClustered(p) {
		im.drop(p, "use one volume group for each ResourceGroup", "%s: a volume group that several nodes share needs Corosync's lock manager", p.id)
		return
	}
	im.diskByAgent(p, "not all of its volumes became disks")
	im.ocf(p)
}

func isClustered(vg *primitive) bool {
	return slices.Contains([]string{"lvmlockd", "clvmd"}, vg.params.value("vg_access_mode"))
}

// fromServer says that a mount is from a file server, not from a disk.
func (m *mount) fromServer() bool {
	return strings.HasPrefix(m.fsType, "nfs") || slices.Contains([]string{"cifs", "smb3", "glusterfs", "ceph"}, m.fsType) ||
		strings.Contains(m.device, ":/") || strings.HasPrefix(m.device, "//")
}

// absolute cleans an absolute path, and refuses what is none.
func absolute(s string) (string, bool) {
	s = strings.TrimSpace(s)
	if !strings.HasPrefix(s, "/") || strings.HasPrefix(s, "//") {
		return "", false
	}
	s = path.Clean(s)
	return s, s != "/" && len(s) <= maxPath && !strings.ContainsAny(s, "\t\r\n")
}

func volumeGroupParameter(p *primitive) string {
	if p.is("LVM") {
		return "volgrpname"
	}
	return "vgname"
}

// volumeGroupOf is the volume group that a primitive activates; empty for others.
func volumeGroupOf(p *primitive) string {
	if vg := p.params.value(volumeGroupParameter(p)); p.is("LVM-activate", "LVM") && lvmName.MatchString(vg) {
		return vg
	}
	return ""
}

// logicalVolume says which volume of the group a device is: /dev/GROUP/VOLUME, or /dev/mapper/GROUP-VOLUME with each - doubled.
func logicalVolume(device, vg string) string {
	lv, ok := strings.CutPrefix(device, "/dev/"+vg+"/")
	if !ok {
		lv, ok = strings.CutPrefix(device, "/dev/mapper/"+strings.ReplaceAll(vg, "-", "--")+"-")
		lv = strings.ReplaceAll(lv, "--", "-")
	}
	if !ok || !lvmName.MatchString(lv) {
		return ""
	}
	return lv
}
