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

// packaged has the items of units whose configuration or user is not named after them.
var packaged = map[string][]string{
	"apache2":    {"user www-data"},
	"nginx":      {"user www-data"},
	"mariadb":    {"/etc/mysql", "/etc/my.cnf", "/etc/my.cnf.d"},
	"named":      {"/etc/bind", "user bind"},
	"postgresql": {"user postgres"},
	"smbd":       {"/etc/samba"},
}

// itemsOf surveys what a resource uses of its host, and returns those items.
func itemsOf(ctx context.Context, r *v1alpha1.Resource, units Units, s *survey) []string {
	d := typespec.Describe(&r.Spec)
	if !d.Type.RunsAsRoot {
		return nil // whoever may create the other types is not entitled to learn about the hosts' files
	}
	user, group, _ := strings.Cut(d.User, ":")
	items := slices.Concat(checksOf(r).Files, commandItems(d.Program, d.Arguments), accountItems(user, group))
	for _, claim := range d.Claims {
		if claim.Use != typespec.Unit {
			continue
		}
		ofService := serviceItems(ctx, r, claim.Path, units, s)
		if ofService == nil {
			return nil // the resource type reports that
		}
		items = append(items, ofService...)
	}
	if r.Spec.DesiredState == v1alpha1.DesiredOffline {
		// `create service` compares the users before it starts the service. No difference is a problem yet.
		for _, item := range slices.DeleteFunc(items, filepath.IsAbs) {
			s.add(item)
		}
		return nil
	}
	for i := range items {
		items[i] = filepath.Clean(items[i])
		s.add(items[i])
	}
	return items
}

// serviceItems returns the items of a unit and its parts, or nil if systemd cannot describe them.
func serviceItems(ctx context.Context, r *v1alpha1.Resource, name string, units Units, s *survey) []string {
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

	items := surveyUnit(name, u, s)
	var names []string
	for _, part := range parts {
		names = append(names, part.Name)
		items = append(items, surveyUnit(part.Name, part, s)...)
	}

	// The parts may follow from files in a checkpoint, which a standby gets only when it starts the resource.
	if u.Type == "oneshot" && len(r.Spec.Checkpoints) == 0 {
		item := "parts of " + name
		s.record(item, func() (string, error) { return strings.Join(names, " "), nil })
		items = append(items, item)
	}
	return items
}

// surveyUnit records a unit's own files, and returns its items.
func surveyUnit(name string, u *systemd.Unit, s *survey) []string {
	// A generator's output changes when the unit is enabled or disabled, so the hosts compare its source.
	file := u.Fragment
	if u.File == "generated" {
		file = cmp.Or(u.Source, file)
	}

	dropIns := slices.DeleteFunc(withoutVolatile(u.DropIns), isGuard)
	s.addUnit("unit "+name, append([]string{file}, dropIns...))
	return append([]string{"unit " + name}, unitItems(u)...)
}

func unitItems(u *systemd.Unit) []string {
	name, _, _ := strings.Cut(strings.TrimSuffix(u.Name, ".service"), "@")
	items := []string{"/etc/" + name, "/etc/" + name + ".conf", "/etc/default/" + name}
	for _, c := range u.Commands {
		if c.Setting == "ExecStart" && !u.OwnFiles {
			items = append(items, commandItems(c.Path, c.Args)...)
		}
	}
	accounts := accountItems(cmp.Or(u.User, name), u.Group)
	return withoutVolatile(slices.Concat(items, u.EnvironmentFiles, packaged[name], accounts))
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
