package powerfence

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
)

// Device is one of several devices of a level, such as the outlet for one power supply.
type Device struct {
	// Driver is the name of the fence agent.
	Driver string
	// Parameters and Secrets go to the agent; Secrets are never shown.
	Parameters, Secrets []Parameter
}

// target is a device whose agent is installed and accepts its parameters.
type target struct {
	// Level describes this device alone, with the parameter names spelled as in the agent's metadata.
	Level
	path string
	// label precedes messages about the device. It is empty if the level has only one.
	label string
	// settings are the parameter values by their current names.
	settings map[string]string
}

// devices returns the level's devices in either form.
func (l *Level) devices() []Device {
	if len(l.Devices) > 0 {
		return l.Devices
	}
	return []Device{{Driver: l.Driver, Parameters: l.Parameters, Secrets: l.Secrets}}
}

// targets checks all devices of a level, so that none is switched off if another cannot be.
func (f *Fencer) targets(ctx context.Context, l *Level) ([]target, error) {
	var all []target
	for i, d := range l.devices() {
		t := target{Level: Level{Driver: d.Driver, Parameters: d.Parameters, Secrets: d.Secrets, Timeout: l.Timeout}}
		if len(l.Devices) > 0 {
			t.label = fmt.Sprintf("device %d of %d: ", i+1, len(l.Devices))
		}
		if err := f.resolve(ctx, &t); err != nil {
			return nil, fmt.Errorf("%s%w", t.label, err)
		}
		// A device that is listed twice would confirm twice, while the other power supply stays on.
		if same := slices.IndexFunc(all, func(o target) bool { return o.Driver == t.Driver && maps.Equal(o.settings, t.settings) }); same >= 0 {
			return nil, fmt.Errorf("%sit has the same driver and parameters as device %d: name the other outlet", t.label, same+1)
		}
		all = append(all, t)
	}
	return all, nil
}

// off switches all devices of a level off, within the level's timeout (rule O30). It goes through them one at a time, because two
// may be outlets of a PDU that allows one session. After a failure, the devices that are already off stay off.
func (f *Fencer) off(ctx context.Context, l *Level, still func() error) error {
	ctx, cancel := context.WithTimeoutCause(ctx, l.timeout(), fmt.Errorf("timeout of %s", l.timeout()))
	defer cancel()
	targets, err := f.targets(ctx, l)
	if err != nil {
		return err
	}
	for i := range targets {
		t := &targets[i]
		if i == 0 {
			err = f.switchOff(ctx, t)
		} else if err = still(); err == nil {
			err = f.switchOff(ctx, t)
		}
		if err != nil && i > 0 {
			return fmt.Errorf("%s%w; the devices before it were switched off, and stay off", t.label, err)
		}
		if err != nil {
			return fmt.Errorf("%s%w", t.label, err)
		}
	}
	// Each earlier device is now seen off both before and after the last one was, so all were off at that moment.
	for i := range targets[:len(targets)-1] {
		t := &targets[i]
		if state, why := f.status(ctx, t.path, &t.Level); state != powerOff {
			return fmt.Errorf("%sit is not confirmed off together with the others, which stay off: %s", t.label, why)
		}
	}
	return nil
}

// On switches the host on again with a level that has switched it off. It tries every device, even if one fails.
func (f *Fencer) On(ctx context.Context, l *Level) error {
	targets, err := f.targets(ctx, l)
	if err != nil {
		return err
	}
	var failures []error
	for i := range targets {
		t := &targets[i]
		limited, cancel := context.WithTimeoutCause(ctx, l.timeout(), fmt.Errorf("timeout of %s", l.timeout()))
		out, err := f.run(limited, t.path, t.input("on"))
		cancel()
		if claim := failure("on", out, err); claim != "" {
			failures = append(failures, errors.New(t.label+l.conceal(claim)))
		}
	}
	return errors.Join(failures...)
}
