package check

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/fencedriver"
	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/pkg/manifest"
	"github.com/quorate/quorate/pkg/snapshot"
)

// importedPrefix begins the description of an imported Cluster.
const importedPrefix = "Imported from "

// placeholderNetworks have the addresses that the imports give to nodes whose address they do not know.
var placeholderNetworks = []netip.Prefix{netip.MustParsePrefix("192.0.2.0/24"), netip.MustParsePrefix("198.51.100.0/24")}

// placeholderDevices has, by the prefix of each device name that an import makes up, what belongs in its place.
var placeholderDevices = map[string]string{
	"/dev/disk/by-id/physical-volume-of-": "a physical volume of the volume group (pvs)",
	"/dev/disk/by-id/backing-device-of-":  "the backing disk of the DRBD resource (drbdadm dump)",
}

// unusable warns about values that the API server and the manager accept, but that cannot work on a host.
func unusable(set *manifest.Set, o *snapshot.Objects) []finding {
	var remarks []finding
	// Other manifests may use documentation addresses on purpose.
	imported := o.Cluster != nil && strings.HasPrefix(o.Cluster.Spec.Description, importedPrefix)
	for _, n := range o.Nodes {
		found := refusedDrivers(n)
		if imported {
			found = append(placeholderAddresses(n), found...)
		}
		for _, f := range found {
			f.Severity, f.Object = severityWarning, "Node "+n.Name
			f.File, f.Line = set.Locate("Node", "", n.Name, f.Field)
			remarks = append(remarks, f)
		}
	}
	for _, r := range o.Resources {
		if f, found := placeholderDevice(r); found {
			f.Severity, f.Object = severityWarning, "Resource "+r.Namespace+"/"+r.Name
			f.File, f.Line = set.Locate("Resource", r.Namespace, r.Name, f.Field)
			remarks = append(remarks, f)
		}
	}
	return remarks
}

func placeholderAddresses(n *v1alpha1.Node) []finding {
	var found []finding
	for i, a := range n.Spec.Addresses {
		address, err := netip.ParseAddr(a.Address)
		if err == nil && slices.ContainsFunc(placeholderNetworks, func(p netip.Prefix) bool { return p.Contains(address) }) {
			found = append(found, finding{
				Field: fmt.Sprintf("spec.addresses[%d].address", i),
				Message: fmt.Sprintf("%s is a placeholder from the import: replace it and the cidrs of network %s in the Cluster, "+
					"or import again with --address NODE=ADDRESS/LENGTH", address, a.Network),
			})
		}
	}
	return found
}

func placeholderDevice(r *v1alpha1.Resource) (finding, bool) {
	device := typespec.DiskOf(&r.Spec).Device
	for prefix, wanted := range placeholderDevices {
		if strings.HasPrefix(device, prefix) {
			field := typespec.Describe(&r.Spec).Devices[0].Field
			return finding{Field: field, Message: fmt.Sprintf("%s is a placeholder from the import: before you apply the manifests, "+
				"replace it with %s, here and in the Cluster's allowedResourceTypes", device, wanted)}, true
		}
	}
	return finding{}, false
}

// refusedDrivers finds the fencing levels that agents will not use. The Node and its other levels still work.
func refusedDrivers(n *v1alpha1.Node) []finding {
	const refused = "agents refuse this fencing level: "
	var found []finding
	check := func(field, driver string, parameters []v1alpha1.NameValue) {
		if err := fencedriver.Check(driver); err != nil {
			found = append(found, finding{Field: field + ".driver", Message: refused + err.Error()})
		}
		for i, p := range parameters {
			if strings.ReplaceAll(p.Name, "-", "_") == fencedriver.FabricParameter {
				found = append(found, finding{
					Field:   fmt.Sprintf("%s.parameters[%d].name", field, i),
					Message: refused + p.Name + " cuts off the network, not power: remove the parameter",
				})
			}
		}
	}
	for i, level := range n.Spec.Fencing {
		field := fmt.Sprintf("spec.fencing[%d]", i)
		check(field, level.Driver, level.Parameters)
		for j, d := range level.Devices {
			check(fmt.Sprintf("%s.devices[%d]", field, j), d.Driver, d.Parameters)
		}
	}
	return found
}
