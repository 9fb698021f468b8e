package strays

import (
	"encoding/json"
	"fmt"
	"net/netip"
	"path"
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
)

// overlapping returns a function that reports whether another resource could be mistaken for a copy of this one. It errs towards
// true, which only means that a copy is overlooked while the other resource runs on the same node.
func overlapping(spec *v1alpha1.ResourceSpec) func(json.RawMessage) bool {
	own := footprint(spec)
	return func(raw json.RawMessage) bool {
		var other v1alpha1.ResourceSpec
		if err := json.Unmarshal(raw, &other); err != nil {
			return true
		}
		return slices.ContainsFunc(footprint(&other), func(item string) bool { return slices.Contains(own, item) })
	}
}

// footprint lists what a resource can be recognised by on a host: its identifying parameters, its addresses and its paths.
// Addresses and paths match across types, because an OCF agent can manage the same ones as a built-in type.
func footprint(spec *v1alpha1.ResourceSpec) []string {
	r := &v1alpha1.Resource{Spec: *spec}
	values := []string{snapshot.Disk(r), snapshot.MountPath(r)}
	var d struct {
		Summary    string
		Parameters []v1alpha1.NameValue
	}
	switch {
	case spec.GenericService != nil:
		d.Summary = spec.GenericService.Unit
	case spec.OCF != nil:
		d.Summary, d.Parameters = spec.OCF.Agent, spec.OCF.Parameters
	case spec.Custom != nil:
		d.Summary, d.Parameters = spec.Custom.Driver, spec.Custom.Parameters
	case spec.IPAddress != nil:
		d.Summary, values = spec.IPAddress.Address, []string{spec.IPAddress.Address}
	case spec.NetworkLoadBalancer != nil:
		d.Summary, values = spec.NetworkLoadBalancer.ClusterIP, []string{spec.NetworkLoadBalancer.ClusterIP}
	default:
		d.Summary = snapshot.Disk(r)
	}
	var parameters []string
	for _, p := range d.Parameters {
		values = append(values, p.Value)
		parameters = append(parameters, p.Name+"="+p.Value)
	}
	slices.Sort(parameters)
	items := []string{fmt.Sprintf("%s %s %q", spec.Type, d.Summary, parameters)}
	for _, value := range values {
		host, _, _ := strings.Cut(value, "/")
		if address, err := netip.ParseAddr(host); err == nil {
			items = append(items, address.String())
		} else if path.IsAbs(value) {
			items = append(items, path.Clean(value))
		}
	}
	return items
}
