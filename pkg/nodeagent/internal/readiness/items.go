package readiness

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/pkg/systemd"
)

// workload is a resource as this host sees it.
type workload struct {
	*v1alpha1.Resource
	description *typespec.Description
	// items are what its spec and its units name.
	items []string
	// cgroups are the control groups of its units, below the root of the hierarchy.
	cgroups []string
}

// surveyWorkload surveys what a resource declares that it uses. Package usage observes the rest.
func surveyWorkload(ctx context.Context, r *v1alpha1.Resource, units Units, s *survey) *workload {
	d := typespec.Describe(&r.Spec)
	w := &workload{Resource: r, description: d}
	if !d.Type.RunsAsRoot {
		return w // whoever may create the other types is not entitled to learn about the hosts' files
	}
	user, group, _ := strings.Cut(d.User, ":")
	items := slices.Concat(checksOf(r).Files, commandItems(d.Program, d.Arguments), accountItems(user, group))
	for _, claim := range d.Claims {
		if claim.Use != typespec.Unit {
			continue
		}
		ofService := w.serviceItems(ctx, claim.Path, units, s)
		if ofService == nil {
			return w // the resource type reports that
		}
		items = append(items, ofService...)
	}
	if r.Spec.DesiredState == v1alpha1.DesiredOffline {
		// `create service` compares the owner of the data before it starts the service. No difference is a problem yet.
		for _, item := range slices.Concat(slices.DeleteFunc(items, filepath.IsAbs), s.systemUsers()) {
			s.add(item)
		}
		return w
	}
	for _, item := range items {
		w.items = append(w.items, filepath.Clean(item))
		s.add(filepath.Clean(item))
	}
	return w
}

// serviceItems returns the items of a unit and its parts, or nil if systemd cannot describe them.
func (w *workload) serviceItems(ctx context.Context, name string, units Units, s *survey) []string {
	ctx, cancel := context.WithTimeout(ctx, interval)
	defer cancel()
	u, err := units.Unit(ctx, name)
	if err != nil || u.Load != "loaded" {
		return nil
	}
	parts, err := u.AllParts(ctx, units.Unit)
	if err != nil {
		return nil
	}

	for _, unit := range slices.Concat(parts, triggered(ctx, u, units), []*systemd.Unit{u}) {
		if unit.ControlGroup != "" {
			w.cgroups = append(w.cgroups, unit.ControlGroup)
		}
	}

	items := append(surveyUnit(name, u, s), surveyNeeds(ctx, u, units, s)...)
	var names []string
	for _, part := range parts {
		names = append(names, part.Name)
		items = append(items, surveyUnit(part.Name, part, s)...)
	}

	// The parts may follow from files in a checkpoint, which a standby gets only when it starts the resource.
	if u.Type == "oneshot" && len(w.Spec.Checkpoints) == 0 {
		item := "parts of " + name
		s.record(item, func() (string, error) { return strings.Join(names, " "), nil })
		items = append(items, item)
	}
	return items
}

// surveyNeeds records whether the services that a unit requires can be started. A masked one counts as missing.
func surveyNeeds(ctx context.Context, u *systemd.Unit, units Units, s *survey) []string {
	var items []string
	for _, name := range u.Needs {
		if !strings.HasSuffix(name, ".service") || s.skips("unit "+name) {
			continue
		}
		needed, err := units.Unit(ctx, name)
		if err != nil {
			continue // an item that only one host has is not compared
		}

		state := ""
		if needed.Load == "loaded" {
			state = needed.Load
		}
		item := "the required unit " + name
		s.record(item, func() (string, error) { return state, nil })
		items = append(items, item)
	}
	return items
}

// triggered describes the services that a socket or timer starts, as far as systemd answers.
func triggered(ctx context.Context, u *systemd.Unit, units Units) []*systemd.Unit {
	var services []*systemd.Unit
	for _, name := range u.Triggers {
		if service, err := units.Unit(ctx, name); err == nil {
			services = append(services, service)
		}
	}
	return services
}

// surveyUnit records a unit's own files, and returns its items.
func surveyUnit(name string, u *systemd.Unit, s *survey) []string {
	// A generator's output changes when the unit is enabled or disabled, so the hosts compare its source.
	file := u.Fragment
	if u.File == "generated" {
		file = cmp.Or(u.Source, file)
	}

	item := "unit " + name
	dropIns := slices.DeleteFunc(withoutVolatile(u.DropIns), func(dropIn string) bool {
		return isGuard(dropIn) || s.skips(dropInItem(item, dropIn))
	})
	s.addUnit(item, append([]string{file}, dropIns...))
	s.listUnit(item, file, dropIns)
	return append([]string{item}, unitItems(u)...)
}

func dropInItem(unitItem, path string) string { return unitItem + "/" + filepath.Base(path) }

// listUnit lists a recorded unit like a directory: its own file as "unit NAME/", and each drop-in below that.
func (s *survey) listUnit(item, file string, dropIns []string) {
	if s.items[item] == "" {
		return
	}

	digestOf := func(path string) string {
		hash, _ := s.hash(path) // addUnit has just read the file
		return s.digest(hash)
	}
	files := prints{item + "/": digestOf(file)}
	for _, dropIn := range dropIns {
		files[dropInItem(item, dropIn)] = digestOf(dropIn)
	}
	s.list(item, files)
}

func unitItems(u *systemd.Unit) []string {
	var items []string
	for _, c := range u.Commands {
		if c.Setting == "ExecStart" && !u.OwnFiles {
			items = append(items, commandItems(c.Path, c.Args)...)
		}
	}
	return withoutVolatile(slices.Concat(items, u.EnvironmentFiles, accountItems(u.User, u.Group)))
}

// commandItems returns a program and its arguments below /etc. Other paths may be data or logs.
func commandItems(program string, arguments []string) []string {
	var items []string
	if filepath.IsAbs(program) {
		items = append(items, program)
	}
	for _, argument := range arguments {
		value := argument[strings.IndexByte(argument, '=')+1:]
		if strings.HasPrefix(filepath.Clean(value), "/etc/") && !strings.ContainsAny(value, " \n") {
			items = append(items, value)
		}
	}
	return items
}

func accountItems(user, group string) []string {
	var items []string
	if user != "" {
		items = append(items, "user "+user)
	}
	if group != "" {
		items = append(items, "group "+group)
	}
	return items
}

// withoutVolatile drops the files that exist only while a unit runs, such as Quorate's own drop-in.
func withoutVolatile(paths []string) []string {
	return slices.DeleteFunc(slices.Clone(paths), func(path string) bool { return strings.HasPrefix(path, "/run/") })
}

// isGuard recognises Quorate's guard, which a host lacks in maintenance and until Quorate manages the unit there.
func isGuard(dropIn string) bool { return filepath.Base(dropIn) == "zz-quorate-guard.conf" }
