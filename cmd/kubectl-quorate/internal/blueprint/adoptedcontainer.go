package blueprint

import (
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
)

// BridgedAddressField is the field with a container's own address.
const BridgedAddressField = "bridged-address"

// AdoptedContainer returns the wizard of `adopt container`, which puts a given container into a group. It fills in
// the disk of the container's mounts, its address and its probe. All does not list it, because it works only on a host.
func AdoptedContainer(c *v1alpha1.Container) *Wizard {
	bridged := Section{Title: "Container", Fields: []Field{{
		Name: BridgedAddressField, Label: "Bridged address", paths: []string{"spec.container.address"},
		Hint: "The address on the host's bridge, for a container that has its own network namespace.",
	}}}
	group := groupSection("my-container", v1alpha1.GroupModeFailover)
	return &Wizard{
		Kind:     "adopted-container",
		Sections: []Section{group, addressSection(nil, false), bridged, diskSection(nil), healthSection()},
		build: func(d *draft) {
			d.addServer()
			d.addAdopted(c.DeepCopy())
		},
	}
}

func (d *draft) addAdopted(c *v1alpha1.Container) {
	disk := firstThat(d.members, isMounted)
	if disk == nil {
		d.fail("disk", "the container's files need a disk: name one, or a --group that has one")
		return
	}
	for i := range c.Mounts {
		c.Mounts[i].Disk = disk.Name
	}
	if d.get(BridgedAddressField) != "" {
		c.Network = v1alpha1.ContainerNetworkBridged
		c.Address = d.virtualIP(BridgedAddressField, d.clientNetworks())
	}
	required := func(e *v1alpha1.AllowedResourceTypes) []v1alpha1.Capability { return e.RequiredDropCapabilities }
	for _, capability := range allowed(d.Form, required, v1alpha1.TypeContainer) {
		if !slices.Contains(c.DropCapabilities, capability) {
			d.warn("", "the container loses the capability %s, as the Cluster requires", capability)
			c.DropCapabilities = append(c.DropCapabilities, capability)
		}
	}
	c.IsAlive = d.probe()
	d.addResource("container", v1alpha1.TypeContainer, v1alpha1.ResourceParameters{Container: c}, d.foundation()...)
}
