package monitor

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/runstate"
)

// fingerprinter is lifecycle.Fingerprint for what is in memory, and lifecycle.SavedFingerprint for the run state. Versions differ in what they
// take over in place, and neither an upgrade nor the way back restarts anything.
type fingerprinter func(kind string, spec json.RawMessage, networkName string) (string, error)

// fingerprintResource computes anew that with which a resource was started, if it was.
func fingerprintResource(r *runstate.Resource, of fingerprinter) (err error) {
	if r.Machine.Fingerprint == "" {
		return nil
	}
	if r.Machine.Fingerprint, err = of(r.Type, r.Spec, r.NetworkName); err != nil {
		return fmt.Errorf("the record of %s: %w", r.Resource, err)
	}
	return nil
}

// fingerprintGroup computes anew those of the resources that a group is to have.
func fingerprintGroup(g *runstate.Group, desired GroupDesired, of fingerprinter) (err error) {
	wanted := slices.Clone(g.Machine.Desired.Resources) // the machine has them, too
	for _, d := range desired.Resources {
		if i := slices.IndexFunc(wanted, func(r lifecycle.Resource) bool { return r.UID == d.Resource.UID }); i >= 0 {
			if wanted[i].Fingerprint, err = of(d.Type, d.Spec, d.NetworkName); err != nil {
				return fmt.Errorf("resource %s: %w", d.Resource, err)
			}
		}
	}
	g.Machine.Desired.Resources = wanted
	return nil
}

func (g *group) putResource(record runstate.Resource) error {
	if err := fingerprintResource(&record, lifecycle.SavedFingerprint); err != nil {
		return err
	}
	return g.monitor.opts.Store.PutResource(&record)
}

func (g *group) putGroup(record runstate.Group) error {
	if err := fingerprintGroup(&record, g.desired, lifecycle.SavedFingerprint); err != nil {
		return err
	}
	return g.monitor.opts.Store.PutGroup(&record)
}
