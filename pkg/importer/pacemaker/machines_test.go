package pacemaker

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/validation"
)

const (
	machineCIB = `<configuration><nodes><node id="1" uname="a"/><node id="2" uname="b"/></nodes><resources><group id="g">
		<primitive id="lv" class="ocf" provider="heartbeat" type="LVM-activate"><instance_attributes id="i1">
			<nvpair id="n1" name="vgname" value="vg"/><nvpair id="n2" name="lvname" value="data"/></instance_attributes></primitive>
		<primitive id="vm" class="ocf" provider="heartbeat" type="VirtualDomain">
			<instance_attributes id="i2"><nvpair id="n3" name="config" value="/etc/pacemaker/vm.xml"/>
				<nvpair id="transport" name="migration_transport" value="ssh"/></instance_attributes>
			<meta_attributes id="m"><nvpair id="n4" name="allow-migrate" value="true"/></meta_attributes>
			<operations><op id="o1" name="stop" interval="0" timeout="3min"/><op id="o2" name="monitor" interval="30s"/>
				<op id="o3" name="migrate_to" interval="0" timeout="600s"/></operations>
		</primitive></group></resources></configuration>`
	machineDomain = `<domain type="kvm"><name>vm</name><os><type machine="q35">hvm</type></os><devices>
		<disk type="block"><source dev="/dev/disk/by-id/wwn-0x1"/><target dev="vda"/></disk>
		<disk type="block"><source dev="/dev/vg/data"/><target dev="vdb"/></disk>
		<interface type="bridge"><mac address="52:54:00:00:00:01"/><source bridge="br0"/></interface></devices></domain>`
)

// TestVirtualDomain replaces one text in the CIB and the domain. Its expectations have the form of those of TestCases.
func TestVirtualDomain(t *testing.T) {
	const (
		machine  = "Resource/vm spec.virtualMachine."
		restarts = machine + `migration = {"policy":"Restart"}`
		keepsOCF = `Resource/vm spec.type = "OCF"`
	)
	for _, c := range []struct {
		old, edited string
		want        []string
	}{
		{"kvm", "kvm", []string{
			machine + `migration = {"policy":"LiveOrRestart","timeout":"10m0s"}`,
			machine + `shutdownTimeout = "3m0s"`,
			machine + `disks = [{"resource":"vm-vda","target":"vda"},{"resource":"lv","target":"vdb"}]`,
			machine + `interfaces = [{"bridge":"br0","mac":"52:54:00:00:00:01"}]`,
			`Resource/vm spec.looksAliveInterval = "30s"`,
			`Resource/vm-vda spec.physicalDisk = {"device":"/dev/disk/by-id/wwn-0x1"}`,
			"NotImported transport", "virsh undefine",
		}},
		{`value="true"`, `value="false"`, []string{restarts}},
		{`"migration_transport" value="ssh"`, `"force_stop" value="1"`, []string{machine + `shutdownTimeout = "0s"`}},
		{`type="kvm"`, `type="qemu"`, []string{restarts, "QEMU's emulator"}},
		{"<os>", `<cpu mode="host-model"/><os>`, []string{restarts, "copies the host's CPU"}},
		{"<os>", `<os firmware="efi">`, []string{
			`Resource/vm spec.checkpoints = [{"path":"/var/lib/libvirt/qemu/nvram/vm_VARS.fd"}]`,
			`Resource/vm spec.desiredState = "Offline"`, "first start on the host",
		}},
		{`dev="/dev/vg/data"`, `file="/images/vm.qcow2"`, []string{keepsOCF, "disk vdb (/images/vm.qcow2)"}},
		{"/dev/vg/data", "/dev/drbd1", []string{keepsOCF, "disk vdb (/dev/drbd1)"}},
		{`source bridge="br0"`, `source network="default"`, []string{keepsOCF, "libvirt's network default"}},
		{"</devices>", `<hostdev type="usb"/></devices>`, []string{keepsOCF, `<hostdev type="usb">`}},
		{`"migration_transport" value="ssh"`, `"hypervisor" value="xen:///"`, []string{keepsOCF, "hypervisor is not"}},
	} {
		edit := strings.NewReplacer(c.old, c.edited).Replace
		read := func(string) ([]byte, error) { return []byte(edit(machineDomain)), nil }
		r, err := Import([]byte(edit(machineCIB)), Options{ReadDomain: read})
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range validation.Check(r.Snapshot()).All() {
			if !f.Warning {
				t.Errorf("%s: refused: %s", c.edited, f.Text())
			}
		}
		var report strings.Builder
		for _, e := range r.Report.Entries {
			fmt.Fprintln(&report, e.Severity, e.ID, e.What, e.Do)
		}
		for _, line := range c.want {
			if field, want, isField := strings.Cut(line, " = "); isField && fieldOf(t, r, field) != want {
				t.Errorf("%s: %s is %s, want %s", c.edited, field, fieldOf(t, r, field), want)
			} else if !isField && !strings.Contains(report.String(), line) {
				t.Errorf("%s: the report lacks %q:\n%s", c.edited, line, &report)
			}
		}
	}
}
