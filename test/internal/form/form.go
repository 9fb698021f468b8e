// Package form names the forms of installation that a lab can have.
package form

import "fmt"

// The values of lab.Options.Install. Without one, the lab starts agents and managers itself.
const (
	// Helm is the chart on Kubernetes nodes.
	Helm = "helm"
	// Standalone is the packages, quorate init and join, and an arbiter.
	Standalone = "standalone"
)

// Check refuses an unknown form. The setting names where the value came from.
func Check(setting, value string) error {
	if value == "" || value == Helm || value == Standalone {
		return nil
	}
	return fmt.Errorf("%s=%s is not a form of installation: use %s or %s", setting, value, Helm, Standalone)
}
