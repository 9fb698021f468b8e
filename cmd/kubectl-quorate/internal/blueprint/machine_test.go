package blueprint

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kballard/go-shellquote"
)

const smallDomain = `<domain type="kvm"><name>x</name><os><type machine="q35">hvm</type></os><devices>` +
	`<disk><target dev="vda"/></disk><interface type="bridge"><source bridge="br0"/></interface></devices></domain>`

// machineForm fills the wizard with smallDomain, in which it first replaces pairs of texts.
func machineForm(t *testing.T, line string, edits ...string) *Form {
	t.Helper()
	domain := strings.NewReplacer(edits...).Replace(smallDomain)
	return fill(t, cluster(t), "vm name=x namespace=demo "+shellquote.Join("domain="+domain)+" "+line)
}

func TestMachineRefusals(t *testing.T) {
	const (
		disk    = "disk=/array/disk-3.img"
		devices = "</devices>"
		second  = `<disk><source file="/images/b.img"/><target dev="vdb"/></disk>` + devices
		hostdev = `<hostdev type="pci"><source><address bus="0x3b"/></source></hostdev>` + devices
	)
	for _, c := range []struct{ line, old, edited, field, message string }{
		{disk, "</domain>", "", "domain", "not well-formed"},
		{disk, devices, hostdev, "domain", `bus="0x3b"> is passed through`},
		{disk, "<disk>", `<disk><driver type="qcow2"/>`, "domain", `"vda" has the format "qcow2"`},
		{disk, "<name>x", "<!--" + strings.Repeat("x", MaxDocument) + "--><name>x", "domain", "the limit is 65536"},
		{"disk=vda=/array/disk-3.img", devices, second, "disk", "vdb (/images/b.img) is outside the group"},
		{disk, devices, second, "disk", "write TARGET=/array/disk-3.img"},
		{"disk=vdc=/array/disk-3.img", "x", "x", "disk", `no "vdc": it has vda`},
		{disk + " disk=/array/disk-4.img", "x", "x", "disk", "for the same device"},
		{"disk=/array/disk-1.img", "x", "x", "disk", "shop-disk"},
		{disk, `source bridge="br0"`, `source network="default" bridge="virbr0"`, "network", `unknown network "default"`},
		{disk + " network=wan", "x", "x", "network", `unknown network "wan"`},
		{disk, "<os>", `<cpu mode="host-passthrough"/><os>`, "cpu-model", "copies its host's CPU"},
		{disk + " migration-timeout=soon", "x", "x", "migration-timeout", "not a duration"},
		{disk + " shutdown-timeout=2h", "x", "x", "shutdown-timeout", "at most 1h"},
		{disk, "<os>", `<os firmware="efi">`, "domain", "checkpointRoots"},
	} {
		errs := machineForm(t, c.line, c.old, c.edited).Build().Errors
		if len(errs) != 1 || errs[0].Field != c.field || !strings.Contains(errs[0].Message, c.message) {
			t.Errorf("got %+v, want one error of %s with %q", errs, c.field, c.message)
		}
	}
}

func TestMachineKeepsItsIdentity(t *testing.T) {
	const uuid = "0f1e2d3c-4b5a-4978-8796-a5b4c3d2e1f0"
	form := machineForm(t, "disk=/array/disk-3.img network=52:54:00:AB:CD:EF=lan cpu-model=EPYC",
		"<os>", "<uuid>"+uuid+`</uuid><cpu mode="host-model"/><os firmware="efi">`,
		"<source bridge", `<mac address="52:54:00:AB:CD:EF"/><source bridge`,
		"</devices>", `<tpm><backend type="emulator"/></tpm></devices>`)
	form.objects.Cluster.Spec.AllowedResourceTypes[0].CheckpointRoots = []string{"/var/lib/libvirt"}
	result := form.Build()
	for _, want := range []string{
		"<uuid>" + uuid, "mac: 52:54:00:ab:cd:ef", "network: lan", ">EPYC</model>", "pc-q35-7.2",
		"path: /var/lib/libvirt/qemu/nvram/x_VARS.fd", "path: /var/lib/libvirt/swtpm/" + uuid,
	} {
		if len(result.Errors) > 0 || !strings.Contains(string(result.YAML), want) {
			t.Errorf("no %q: %v\n%s", want, result.Errors, result.YAML)
		}
	}
}

func TestEmulatedGuestMigratesOnlyOnRequest(t *testing.T) {
	for asked, want := range map[string]string{"": "Restart", "Live": "Live", "LiveOrRestart": "LiveOrRestart"} {
		result := machineForm(t, "disk=/array/disk-3.img migration="+asked, "kvm", "qemu").Build()
		if len(result.Errors) > 0 || !strings.Contains(string(result.YAML), "policy: "+want+"\n") {
			t.Errorf("%q: want the policy %s: %v\n%s", asked, want, result.Errors, result.YAML)
		}
		if warned := strings.Contains(fmt.Sprint(result.Warnings), "corrupt"); warned != (asked != "") {
			t.Errorf("%q: the warnings are %v", asked, result.Warnings)
		}
	}
}

func TestGeneratedIdentityDependsOnTheName(t *testing.T) {
	domainOf := func(name string) string {
		result := machineForm(t, "disk=/array/disk-3.img name="+name).Build()
		return readBack(t, result).Resources[1].Spec.VirtualMachine.Domain
	}
	if first := domainOf("a"); first != domainOf("a") || first == domainOf("b") {
		t.Errorf("a has\n%s\nand b has\n%s", first, domainOf("b"))
	}
}

func TestMachineOnReplicatedDisks(t *testing.T) {
	result := machineForm(t, "disk=vda="+blankDisk+" disk=vdb="+xfsDisk+" disk-type=ReplicatedDisk replica-nodes=node-a,node-b",
		"</devices>", `<disk><source file="/images/b.img"/><target dev="vdb"/></disk></devices>`).Build()
	got := fmt.Sprint(result.Warnings, string(result.YAML))
	for _, want := range []string{"minor: 2", "port: 7790", "reserveLastMiB: true", "/images/b.img is not copied"} {
		if len(result.Errors) > 0 || !strings.Contains(got, want) || strings.Contains(got, "fsType") {
			t.Errorf("no %q: %v\n%s", want, result.Errors, got)
		}
	}
}

func TestImageFormatIsRefusedWithTheOtherErrors(t *testing.T) {
	errs := machineForm(t, "network=wan", "<disk>", `<disk><driver type="qcow2"/>`).Build().Errors
	if len(errs) != 3 || !strings.Contains(fmt.Sprint(errs), "--adopt") {
		t.Errorf("got %+v, want errors about the network, the missing disk and the format", errs)
	}
}
