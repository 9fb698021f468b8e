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
		limited, cancel := context.WithTimeout(ctx, interval)
		u, err := units.Unit(limited, claim.Path)
		cancel()
		if err != nil || u.Load != "loaded" {
			return nil // the resource type reports that
		}
		dropIns := slices.DeleteFunc(withoutVolatile(u.DropIns), isGuard)
		s.addUnit("unit "+claim.Path, append([]string{u.Fragment}, dropIns...))
		items = append(items, "unit "+claim.Path)
		items = append(items, unitItems(u)...)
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
