// Package labobjects has the Kubernetes objects that the lab adds to an installation of Quorate.
package labobjects

import (
	_ "embed"
	"strings"
)

// Neighbours are the pods that share the hosts of a Helm installation.
//
//go:embed neighbours.yaml
var Neighbours string

//go:embed roles.yaml
var roles string

// Roles returns the additional roles of the lab's operator and agents.
func Roles(cluster string) string { return strings.ReplaceAll(roles, "CLUSTER", cluster) }
