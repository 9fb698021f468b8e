package pacemaker

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/domainxml"
	"github.com/quorate/quorate/internal/manual"
)

// Bounds of the API.
const (
	maxShutdownTimeout  = time.Hour
	maxMigrationTimeout = 24 * time.Hour
	maxMachineDisks     = 16
	maxMachinePorts     = 8
)

var (
	// wholeDevice matches the paths that may name a LUN. /dev/GROUP/VOLUME is not among them.
	wholeDevice = regexp.MustCompile(`^/dev/(disk/by-[a-z]+/|mapper/)?[A-Za-z0-9_][A-Za-z0-9_:.+-]{0,200}$`)
	diskTarget  = regexp.MustCompile(`^[a-z]{1,8}$`)
	bridgeName  = regexp.MustCompile(`^[A-Za-z0-9_][A-Za-z0-9_.-]{0,14}$`)
)

// guest is a VirtualDomain that can become a VirtualMachine.
type guest struct {
	domain *domainxml.Domain
	spec   *v1alpha1.VirtualMachine
	// volumes has the primitive that activates a disk, by target. The other disks need new Resources.
	volumes map[string]*primitive
}

// virtualDomain makes a VirtualMachine of a VirtualDomain if it can. Otherwise the primitive keeps its agent.
func (im *importer) virtualDomain(u *unit, p *primitive) {
	if im.opts.ReadDomain == nil {
		im.report.add(Note, p.at, "to make it a VirtualMachine, import again with --domains DIRECTORY",
			"%s keeps its OCF agent, because the CIB does not contain its domain XML", p.id)
		im.ocf(p)
		return
	}
	g, err := im.readGuest(u, p)
	if err != nil {
		do := manual.Commands("correct that and import again, or move the guest later with kubectl quorate create vm (") +
			manual.URL + "resources/virtual-machines.md)"
		im.report.add(Todo, p.at, do, "%s keeps its OCF agent, and cannot migrate live: %s", p.id, bounded(err.Error(), 512))
		im.ocf(p)
		return
	}
	p.params.take("config")
	p.params.take("hypervisor")
	im.keep(p, v1alpha1.TypeVirtualMachine, v1alpha1.ResourceParameters{VirtualMachine: g.spec})
	im.machineDisks(p, g)
	im.machineMigration(u, p, g)
	im.machineShutdown(p, g.spec)
	for _, path := range g.domain.StatePaths() {
		p.made.Spec.Checkpoints = append(p.made.Spec.Checkpoints, v1alpha1.Checkpoint{Path: path})
	}
	if paths := g.domain.StatePaths(); len(paths) > 0 {
		im.hold(p, p.at, "it must first start on the host that has the newest %s", strings.Join(paths, " and "))
	}
	if g.domain.HasConsolePassword() {
		im.report.add(Todo, p.at, "remove it from the domain, or limit who may read Resources",
			"the manifest of %s contains the password of the guest's console", p.id)
	}
	im.report.add(Todo, p.at,
		"after Pacemaker has stopped it, run virsh undefine --keep-nvram --keep-tpm on each host that lists it",
		"libvirt must have no definition of its own for the domain %s", g.domain.Name())
}

// readGuest returns the machine, or the reason why there can be none. It changes nothing in the import.
func (im *importer) readGuest(u *unit, p *primitive) (*guest, error) {
	if uri := p.params.value("hypervisor"); uri != "" && uri != "qemu:///system" {
		return nil, errors.New("its hypervisor is not qemu:///system")
	}
	if p.parent.kind == kindClone || p.parent.clone != nil || u.balanced {
		return nil, errors.New("it is cloned")
	}
	domain, err := im.readDomain(p)
	if err != nil {
		return nil, err
	}
	g := &guest{domain: domain, volumes: map[string]*primitive{}}
	restart := &v1alpha1.Migration{Policy: v1alpha1.MigrationRestart}
	g.spec = &v1alpha1.VirtualMachine{Domain: domain.String(), Migration: restart}
	if err := errors.Join(g.listDisks(u), g.listInterfaces()); err != nil {
		return nil, err
	}
	if len(g.spec.Disks) > maxMachineDisks || len(g.spec.Interfaces) > maxMachinePorts {
		return nil, fmt.Errorf("it has more than %d disks or %d interfaces", maxMachineDisks, maxMachinePorts)
	}
	_, err = domainxml.Load(g.spec)
	return g, err
}

func (im *importer) readDomain(p *primitive) (*domainxml.Domain, error) {
	file := p.params.value("config")
	if file == "" {
		return nil, errors.New("it has no parameter config")
	}
	content, err := im.opts.ReadDomain(file)
	if err == nil {
		content, err = asUTF8(content)
	}
	if err != nil {
		return nil, fmt.Errorf("reading its domain XML: %w", err)
	}
	domain, err := domainxml.Parse(string(content))
	if err != nil {
		return nil, err
	}
	if err := domain.CheckPortable(); err != nil {
		return nil, err
	}
	return domain, domain.Pin(domainxml.Seeded(im.name, p.id))
}

func (g *guest) listDisks(u *unit) error {
	hasVolumeGroup := slices.ContainsFunc(u.primitives(), func(p *primitive) bool { return volumeGroupOf(p) != "" })
	for _, disk := range g.domain.Disks() {
		if disk.ReadOnly || disk.Source == "" {
			continue
		}
		volume := rawVolume(u, disk.Source)
		mayBeVolume := hasVolumeGroup && strings.HasPrefix(disk.Source, "/dev/mapper/")
		isLUN := wholeDevice.MatchString(disk.Source) && !strings.HasPrefix(disk.Source, "/dev/drbd") && !mayBeVolume
		if volume == nil && !isLUN || !diskTarget.MatchString(disk.Target) {
			return fmt.Errorf("its disk %s (%s) is neither a shared device nor a logical volume that its group activates",
				plain(disk.Target), plain(disk.Source))
		}
		g.volumes[disk.Target] = volume
		g.spec.Disks = append(g.spec.Disks, v1alpha1.VirtualMachineDisk{Target: disk.Target})
	}
	return nil
}

// rawVolume returns the primitive of the unit that became the raw disk for a logical volume, or nil.
func rawVolume(u *unit, device string) *primitive {
	for _, p := range u.primitives() {
		if p.fate != kept || p.made.Spec.PhysicalDisk == nil {
			continue
		}
		disk := p.made.Spec.PhysicalDisk
		if disk.LVM != nil && disk.MountPath == "" && logicalVolume(device, disk.LVM.VolumeGroup) == disk.LVM.LogicalVolume {
			return p
		}
	}
	return nil
}

func (g *guest) listInterfaces() error {
	for _, port := range g.domain.Interfaces() {
		if port.Network != "" {
			return fmt.Errorf("its interface %s is on libvirt's network %s, not on a bridge",
				plain(port.MAC), plain(port.Network))
		}
		if !bridgeName.MatchString(port.Bridge) {
			return fmt.Errorf("its interface %s is on the invalid bridge %s", plain(port.MAC), plain(port.Bridge))
		}
		g.spec.Interfaces = append(g.spec.Interfaces, v1alpha1.VirtualMachineInterface{MAC: port.MAC, Bridge: port.Bridge})
	}
	return nil
}

// machineDisks names the Resource of each disk, and makes those that no primitive provides.
func (im *importer) machineDisks(p *primitive, g *guest) {
	for _, disk := range g.domain.Disks() {
		at := slices.IndexFunc(g.spec.Disks, func(d v1alpha1.VirtualMachineDisk) bool { return d.Target == disk.Target })
		if at < 0 {
			continue
		}
		if volume := g.volumes[disk.Target]; volume != nil {
			g.spec.Disks[at].Resource = volume.made.Name
			p.needs = append(p.needs, need{at: p.at, anyOf: []*primitive{volume}})
			im.require(p.at, p, volume)
			continue
		}
		r := &v1alpha1.Resource{TypeMeta: p.made.TypeMeta}
		r.Namespace = im.opts.Namespace
		r.Name = im.resourceNames.taken.Take(p.made.Name + "-" + disk.Target)
		r.Spec.Type = v1alpha1.TypePhysicalDisk
		r.Spec.PhysicalDisk = &v1alpha1.PhysicalDisk{Device: disk.Source}
		p.disks = append(p.disks, r)
		p.made.Spec.DependsOn = append(p.made.Spec.DependsOn, v1alpha1.Dependency{Name: r.Name})
		g.spec.Disks[at].Resource = r.Name
		im.report.add(Todo, p.at,
			"check that it supports persistent reservations, and use its name in /dev/disk/by-id"+allowDevice,
			"the disk %s of %s became the PhysicalDisk %s, which reserves %s", disk.Target, p.id, r.Name, disk.Source)
	}
}

// machineMigration carries over allow-migrate. Pacemaker restarts a resource whose migration fails.
func (im *importer) machineMigration(u *unit, p *primitive, g *guest) {
	migratesLive := func(other *primitive) bool {
		return other.fate == kept && other.made.Spec.VirtualMachine != nil &&
			other.made.Spec.VirtualMachine.Migration.Policy != v1alpha1.MigrationRestart
	}
	switch {
	case !p.meta.takeBool("allow-migrate", false):
	case g.domain.IsEmulated():
		im.report.add(Changed, p.at, "use KVM, and set migration.policy to Live",
			"%s restarts in a planned move despite allow-migrate, because %s", p.id, domainxml.EmulationRisk)
	case g.domain.CopiesHostCPU():
		im.report.add(Changed, p.at, "name a CPU model in the domain, and set migration.policy to Live",
			"%s restarts in a planned move despite allow-migrate, because its domain copies the host's CPU", p.id)
	case slices.ContainsFunc(u.primitives(), migratesLive):
		im.report.add(Changed, p.at, "give it a group of its own, and set migration.policy to Live",
			"%s restarts in a planned move despite allow-migrate, because only one machine of a group can migrate live", p.id)
	default:
		g.spec.Migration.Policy = v1alpha1.MigrationLiveOrRestart
		if o, timeout := im.timeoutOf(p, "migrate_to"); timeout >= time.Second && timeout <= maxMigrationTimeout {
			g.spec.Migration.Timeout = seconds(timeout)
			o.take("timeout")
		}
	}
	for _, op := range p.operations {
		if name := op.get("name"); name == "migrate_to" || name == "migrate_from" {
			im.report.add(Note, op, "",
				"%s: only the timeout of migrate_to applies, as migration.timeout of a live migration", quote(op))
		}
	}
}

// machineShutdown carries over how long the agent waits for the guest: almost the whole timeout of its stop.
func (im *importer) machineShutdown(p *primitive, spec *v1alpha1.VirtualMachine) {
	if p.params.takeBool("force_stop", false) {
		spec.ShutdownTimeout = seconds(0)
		return
	}
	_, timeout := im.timeoutOf(p, actionStop)
	if timeout > maxShutdownTimeout {
		im.report.add(Changed, p.at, "", "the guest of %s gets %s to shut down, not %s", p.id, maxShutdownTimeout, timeout)
	}
	if timeout > 0 {
		spec.ShutdownTimeout = seconds(min(timeout, maxShutdownTimeout))
	}
}

// timeoutOf returns an operation, and its timeout if the CIB sets one.
func (im *importer) timeoutOf(p *primitive, name string) (*operation, time.Duration) {
	o := &operation{name: name, settings: im.c.opDefaults}
	if i := slices.IndexFunc(p.operations, func(op *element) bool { return op.get("name") == name }); i >= 0 {
		o.at = p.operations[i]
		o.settings = im.c.pairs(o.at, "meta_attributes").under(im.c.opDefaults)
	}
	timeout, _ := parseDuration(o.get("timeout"))
	return o, timeout
}
