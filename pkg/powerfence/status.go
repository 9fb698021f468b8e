package powerfence

import (
	"context"
	"errors"
	"fmt"
	"strings"
)

// power is what a status says.
type power int

const (
	powerUnknown power = iota
	powerOn
	powerOff
)

// Exit codes of action status.
const (
	codeOn  = 0
	codeOff = 2
)

// status asks the device. why says what it answered.
func (f *Fencer) status(ctx context.Context, path string, l *Level) (state power, why string) {
	out, err := f.run(ctx, path, l.input("status"))
	if err != nil {
		return powerUnknown, fmt.Sprintf("action status: %v", err)
	}
	switch state = parseStatus(out); state {
	case powerOn:
		return state, "the power status is on"
	case powerOff:
		return state, "the power status is off"
	case powerUnknown:
	}
	return powerUnknown, fmt.Sprintf("action status exited with code %d: %s", out.code, lastLine(out.stderr, out.stdout))
}

// parseStatus wants the exit code and the words to agree: 2 is also what many programs end with that were called wrongly.
func parseStatus(out output) power {
	on, off := false, false
	for line := range strings.Lines(out.stdout) {
		label, value, found := strings.Cut(strings.ToLower(strings.TrimSpace(line)), ":")
		if !found || strings.TrimSpace(label) != "status" {
			continue
		}
		switch strings.TrimSpace(value) {
		case "on":
			on = true
		case "off":
			off = true
		}
	}
	switch {
	case out.code == codeOff && off && !on:
		return powerOff
	case out.code == codeOn && on && !off:
		return powerOn
	}
	return powerUnknown
}

// Status asks each device of a level for the power status, one at a time, and returns how many report on and off. It
// switches nothing.
func (f *Fencer) Status(ctx context.Context, l *Level) (on, off int, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, l.timeout(), fmt.Errorf("timeout of %s", l.timeout()))
	defer cancel()
	targets, err := f.targets(ctx, l)
	for i := range targets {
		t := &targets[i]
		switch answer, why := f.status(ctx, t.path, &t.Level); answer {
		case powerOn:
			on++
		case powerOff:
			off++
		case powerUnknown:
			return 0, 0, errors.New(t.label + l.conceal(why))
		}
	}
	return on, off, err
}
