package validation

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/version"
)

// asMachine makes a resource the nth virtual machine, without disks.
func asMachine(r *v1alpha1.Resource, n int) *v1alpha1.VirtualMachine {
	mac := fmt.Sprintf("52:54:00:00:00:0%d", n)
	r.Spec.Type, r.Spec.ResourceParameters = v1alpha1.TypeVirtualMachine, v1alpha1.ResourceParameters{}
	r.Spec.VirtualMachine = &v1alpha1.VirtualMachine{
		Domain: fmt.Sprintf(`<domain type='kvm'><name>vm%d</name><uuid>00000000-0000-4000-8000-00000000000%[1]d</uuid>
			<os><type machine='pc-q35-7.2'>hvm</type></os>
			<devices><interface type='bridge'><mac address='%s'/></interface></devices></domain>`, n, mac),
		Interfaces: []v1alpha1.VirtualMachineInterface{{MAC: mac, Bridge: "br0"}},
	}
	return r.Spec.VirtualMachine
}

func addGuestDisk(p *v1alpha1.VirtualMachine) {
	p.Domain = strings.Replace(p.Domain, "<devices>", "<devices><disk><target dev='vda'/></disk>", 1)
	p.Disks = []v1alpha1.VirtualMachineDisk{{Target: "vda", Resource: "shop-disk"}}
}

func TestMachines(t *testing.T) {
	second := func(o *snapshot.Objects, n int, policy v1alpha1.MigrationPolicy) *v1alpha1.VirtualMachine {
		r := o.Resources[2].DeepCopy()
		r.Name, r.UID, r.CreationTimestamp.Time = "second", "second", made.Add(time.Hour)
		o.Resources = append(o.Resources, r)
		p := asMachine(r, n)
		p.Migration = &v1alpha1.Migration{Policy: policy}
		return p
	}
	for want, spoil := range map[string]func(*snapshot.Objects, *v1alpha1.VirtualMachine){
		"": func(o *snapshot.Objects, _ *v1alpha1.VirtualMachine) { second(o, 2, v1alpha1.MigrationRestart) },
		"migration.policy: QEMU's emulator": func(_ *snapshot.Objects, p *v1alpha1.VirtualMachine) {
			p.Domain = strings.Replace(p.Domain, "kvm", "qemu", 1)
		},
		"or to Live to accept that risk": func(_ *snapshot.Objects, p *v1alpha1.VirtualMachine) {
			p.Domain = strings.Replace(p.Domain, "kvm", "qemu", 1)
			p.Migration = &v1alpha1.Migration{}
		},
		`shop-app: spec.virtualMachine.domain: the writable disk "vda"`: func(_ *snapshot.Objects, p *v1alpha1.VirtualMachine) {
			p.Disks = nil
		},
		`disks[0].resource: group shop has no Resource "news-disk"`: func(_ *snapshot.Objects, p *v1alpha1.VirtualMachine) {
			p.Disks[0].Resource = "news-disk"
		},
		`Resource "shop-disk" is not a raw disk`: func(o *snapshot.Objects, _ *v1alpha1.VirtualMachine) {
			o.Resources[0].Spec.LoopbackDisk.MountPath = "/srv/quorate/shop"
		},
		"spec.separateMonitor": func(o *snapshot.Objects, _ *v1alpha1.VirtualMachine) {
			o.Resources[2].Spec.SeparateMonitor = true
		},
		"must depend on the disk": func(o *snapshot.Objects, _ *v1alpha1.VirtualMachine) {
			o.Resources[2].Spec.DependsOn = []v1alpha1.Dependency{{AnyOf: []string{"shop-disk", "shop-ip"}}}
		},
		`interfaces[0].network: Cluster demo has no network "dmz"`: func(_ *snapshot.Objects, p *v1alpha1.VirtualMachine) {
			p.Interfaces[0].Bridge, p.Interfaces[0].Network = "", "dmz"
		},
		`add {path: "/var/lib/libvirt/qemu/nvram/vm1_VARS.fd"}`: func(_ *snapshot.Objects, p *v1alpha1.VirtualMachine) {
			p.Domain = strings.Replace(p.Domain, "<os>", "<os firmware='efi'>", 1)
		},
		"second: spec.virtualMachine.domain: the domain name vm1": func(o *snapshot.Objects, _ *v1alpha1.VirtualMachine) {
			second(o, 1, v1alpha1.MigrationRestart)
		},
		"second: spec.virtualMachine.disks: the disk demo/shop-disk": func(o *snapshot.Objects, _ *v1alpha1.VirtualMachine) {
			addGuestDisk(second(o, 2, v1alpha1.MigrationRestart))
		},
		"second: spec.virtualMachine.migration": func(o *snapshot.Objects, _ *v1alpha1.VirtualMachine) {
			second(o, 2, v1alpha1.MigrationLiveOrRestart)
		},
	} {
		o := good()
		o.Cluster.Status.FunctionalLevel = version.Level4
		allowed := &o.Cluster.Spec.AllowedResourceTypes[0]
		allowed.Types = append(allowed.Types, string(v1alpha1.TypeVirtualMachine))
		o.Resources[0].Spec.LoopbackDisk.MountPath = ""
		p := asMachine(o.Resources[2], 1)
		addGuestDisk(p)
		spoil(o, p)
		found := Check(o).All()
		if want == "" && len(found) == 0 {
			continue
		}
		if want == "" || len(found) != 1 || !strings.Contains(found[0].Text(), want) {
			t.Errorf("found %v, want %q", found, want)
		}
	}
}
