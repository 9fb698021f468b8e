package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
)

// guides are what there is to read about a type beside its fields, by the name of its parameter.
var guides = map[string]string{
	"physicalDisk": "resources/disks.md", "loopbackDisk": "resources/disks.md", "ipAddress": "concepts/networks.md", "networkName": "resources/network-names.md",
	"genericApplication": "resources/applications.md",
	"genericService":     "resources/services.md", "ocf": "resources/ocf-agents.md", "container": "resources/containers.md", "networkLoadBalancer": "resources/balancer.md",
	"fileShare": "resources/file-shares.md", "custom": "resources/custom-types.md",
	"postgreSQL": "resources/postgresql.md", "replicatedDisk": "resources/replicated-disks.md",
}

// resourceType is a value of a Resource's spec.type, with the field that has its parameters.
type resourceType struct {
	name, field string
	parameters  apiextensionsv1.JSONSchemaProps
}

// takeTypes removes the parameters of each resource type from a spec, which leaves the common fields.
func takeTypes(spec *apiextensionsv1.JSONSchemaProps) ([]resourceType, error) {
	var types []resourceType
	fields := slices.Collect(maps.Keys(spec.Properties))
	for _, value := range spec.Properties["type"].Enum {
		name := strings.Trim(string(value.Raw), `"`)
		i := slices.IndexFunc(fields, func(field string) bool { return strings.EqualFold(field, name) })
		if i < 0 {
			return nil, fmt.Errorf("the type %s has no field of its name", name)
		}
		types = append(types, resourceType{name, fields[i], spec.Properties[fields[i]]})
		delete(spec.Properties, fields[i])
	}
	return types, nil
}

func writeType(page *document, t *resourceType) {
	fmt.Fprintf(&page.Buffer, "\n### %s\n\n%s\n", t.name, meaning(&t.parameters))
	if guide := guides[t.field]; guide != "" {
		fmt.Fprintf(&page.Buffer, "See its [guide](../%s).\n", guide)
	}
	writeTable(page, "Resource.spec."+t.field, &t.parameters)
}
