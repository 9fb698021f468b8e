package domainxml

import (
	"fmt"
	"io"
	"net"
)

// oldestQEMU is the version in Debian 12. Later versions can run its machine types.
const oldestQEMU = "7.2"

// versionedMachines maps QEMU's aliases to machine types without their version.
var versionedMachines = map[string]string{"": "pc-i440fx-", "pc": "pc-i440fx-", "q35": "pc-q35-", "virt": "virt-"}

// Pin fixes what libvirt would choose anew at each start: the UUID, the MAC addresses and the machine type. It keeps
// the values that the domain has, and removes what describes only a running domain.
func (d *Domain) Pin(random io.Reader) error {
	if d.UUID() == "" {
		id := make([]byte, 16)
		if _, err := io.ReadFull(random, id); err != nil {
			return fmt.Errorf("generating a UUID: %w", err)
		}
		id[6] = id[6]&0x0f | 0x40 // version 4
		id[8] = id[8]&0x3f | 0x80 // RFC 9562
		child(d.root, "uuid").SetText(fmt.Sprintf("%x-%x-%x-%x-%x", id[:4], id[4:6], id[6:8], id[8:10], id[10:]))
	}
	for _, e := range d.devices("interface") {
		if macOf(e) != "" {
			continue
		}
		mac := net.HardwareAddr{0x52, 0x54, 0, 0, 0, 0} // QEMU's prefix
		if _, err := io.ReadFull(random, mac[3:]); err != nil {
			return fmt.Errorf("generating a MAC address: %w", err)
		}
		child(e, "mac").CreateAttr("address", mac.String())
	}
	osType := d.root.FindElement("os/type")
	if prefix, isAlias := versionedMachines[d.Machine()]; isAlias && osType != nil {
		osType.CreateAttr("machine", prefix+oldestQEMU)
	}
	d.root.RemoveAttr("id")
	d.indent()
	return nil
}

// PinCPU gives the guest a named CPU model. It keeps the topology, and the features unless they describe a host's CPU.
func (d *Domain) PinCPU(model string) {
	copiedHost := d.CopiesHostCPU()
	cpu := child(d.root, "cpu")
	if copiedHost {
		removeChildren(cpu, "cache", "feature", "maxphysaddr", "vendor")
	}
	cpu.RemoveAttr("migratable")
	cpu.RemoveAttr("check")
	cpu.CreateAttr("mode", "custom")
	cpu.CreateAttr("match", "exact")
	named := child(cpu, "model")
	named.CreateAttr("fallback", "forbid")
	named.SetText(model)
	d.indent()
}
