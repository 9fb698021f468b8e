package strays

import (
	"encoding/json"
	"fmt"
	"net/netip"
	"path"
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec"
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
	d := typespec.Describe(spec)
	values := []string{d.VirtualIP}
	for _, claim := range slices.Concat(d.Claims, d.Devices) {
		values = append(values, claim.Path)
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
