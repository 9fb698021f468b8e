package powerfence

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/fencedriver"
)

// underscored spells a parameter name with underscores. Fence agents treat - and _ alike.
func underscored(name string) string { return strings.ReplaceAll(name, "-", "_") }

// spelling returns the name under which the metadata lists a parameter.
func (m *Metadata) spelling(name string) (string, bool) {
	for _, candidate := range []string{name, underscored(name), strings.ReplaceAll(name, "_", "-")} {
		if _, known := m.Parameters[candidate]; known {
			return candidate, true
		}
	}
	return name, false
}

// respell returns the parameters with their names spelled as in the metadata.
func (m *Metadata) respell(parameters []Parameter) []Parameter {
	out := slices.Clone(parameters)
	for i := range out {
		out[i].Name, _ = m.spelling(out[i].Name)
	}
	return out
}

// current returns the name that has replaced a deprecated one, or else the name itself.
func (m *Metadata) current(name string) string {
	if newer, found := m.renamed[name]; found {
		return newer
	}
	return name
}

// settings returns the level's parameter values by their current names. A renamed parameter may be given under either name,
// or under both with the same value.
func (m *Metadata) settings(l *Level) (map[string]string, error) {
	values := map[string]string{}
	for _, p := range slices.Concat(l.Parameters, l.Secrets) {
		name, known := m.spelling(p.Name)
		if !known {
			return nil, fmt.Errorf("driver %s has no parameter %s; its parameters are %s", l.Driver, p.Name, m.names())
		}
		name = m.current(name)
		if name == fencedriver.FabricParameter {
			return nil, fmt.Errorf("with parameter %s, driver %s cuts off the network, not power: remove the parameter", p.Name, l.Driver)
		}
		if value, given := values[name]; given && value != p.Value {
			return nil, fmt.Errorf("driver %s: parameter %s is given under two names with different values: remove one", l.Driver, name)
		}
		values[name] = p.Value
	}
	for _, name := range slices.Sorted(maps.Keys(m.Parameters)) {
		if _, given := values[m.current(name)]; m.Parameters[name] && name != "action" && !given {
			return nil, fmt.Errorf("driver %s requires parameter %s", l.Driver, m.current(name))
		}
	}
	return values, nil
}
