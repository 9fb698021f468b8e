package readiness

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/systemd"
)

type oneUnit systemd.Unit

func (u *oneUnit) Unit(context.Context, string) (*systemd.Unit, error) {
	return (*systemd.Unit)(u), nil
}

func TestDropIns(t *testing.T) {
	service := &v1alpha1.Resource{Spec: v1alpha1.ResourceSpec{Type: v1alpha1.TypeGenericService}}
	service.Spec.GenericService = &v1alpha1.GenericService{Unit: "shop.service"}
	file := func(name string) string {
		path := filepath.Join(t.TempDir(), name)
		if err := os.WriteFile(path, []byte("[Unit]\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	digest := func(dropIns ...string) string {
		unit := &oneUnit{Name: "shop.service", Load: "loaded", Fragment: file("shop.service"), DropIns: dropIns}
		s := newSurvey([]byte("key"), []*v1alpha1.Resource{service}, nil)
		surveyWorkload(t.Context(), service, unit, s)
		return s.items["unit shop.service"]
	}
	if digest(file("override.conf")) == digest() {
		t.Error("an administrator's drop-in makes no difference")
	}
	if digest(file("zz-quorate-guard.conf")) != digest() {
		t.Error("a host with the guard differs from one without it")
	}
}

type namedUnits map[string]systemd.Unit

func (units namedUnits) Unit(_ context.Context, name string) (*systemd.Unit, error) {
	u := units[name]
	u.Name = name
	u.Load = cmp.Or(u.Load, "loaded")
	return &u, nil
}

func TestHostsCompareWhatSystemdRuns(t *testing.T) {
	service := &v1alpha1.Resource{Spec: v1alpha1.ResourceSpec{Type: v1alpha1.TypeGenericService}}
	service.Spec.GenericService = &v1alpha1.GenericService{Unit: "shop.service"}
	const one, other, accepted = "items.go", "items_test.go", "survey.go"
	service.Spec.FailoverChecks = &v1alpha1.FailoverChecks{Ignore: []string{"unit shop.service/" + accepted}}
	umbrella := func(partFile string, parts ...string) namedUnits {
		return namedUnits{"shop.service": {Type: "oneshot", Fragment: one, Parts: parts}, "web.service": {Fragment: partFile}}
	}
	needs := func(load string) namedUnits {
		return namedUnits{"shop.service": {Fragment: one, Needs: []string{"keys.service"}}, "keys.service": {Load: load}}
	}
	generated := func(output, source string) namedUnits {
		return namedUnits{"shop.service": {File: "generated", Fragment: output, Source: source}}
	}

	dropIns := func(files ...string) namedUnits { return namedUnits{"shop.service": {Fragment: one, DropIns: files}} }

	for name, tc := range map[string]struct {
		owner, standby namedUnits
		want           string
	}{
		"missing drop-in":      {dropIns(one, other), dropIns(one), "unit shop.service/" + other},
		"additional drop-in":   {dropIns(), dropIns(one), "unit shop.service/" + one},
		"accepted drop-in":     {dropIns(accepted), dropIns(), ""},
		"equal parts":          {umbrella(one, "web.service"), umbrella(one, "web.service"), ""},
		"masked requirement":   {needs("loaded"), needs("masked"), "the required unit keys.service"},
		"missing part":         {umbrella(one, "web.service"), umbrella(one), "parts of shop.service"},
		"edited part":          {umbrella(one, "web.service"), umbrella(other, "web.service"), "unit web.service"},
		"disabled init script": {generated(one, one), generated(other, one), ""},
		"edited init script":   {generated(one, one), generated(one, other), "unit shop.service"},
	} {
		owner := newSurvey([]byte("key"), []*v1alpha1.Resource{service}, nil)
		standby := newSurvey([]byte("key"), []*v1alpha1.Resource{service}, nil)
		surveyWorkload(t.Context(), service, tc.owner, owner)
		w := surveyWorkload(t.Context(), service, tc.standby, standby)

		found := standby.gaps(w, nil, parsePrints(owner.report()))
		got := strings.Join(slices.Concat(found.missing, found.different), ", ")
		if got != tc.want {
			t.Errorf("%s: the hosts differ in %q, want %q", name, got, tc.want)
		}
	}
}

// An earlier release publishes only the unit's digest, which says nothing about single drop-ins.
func TestOwnerWithoutListedDropIns(t *testing.T) {
	service := &v1alpha1.Resource{Spec: v1alpha1.ResourceSpec{Type: v1alpha1.TypeGenericService}}
	service.Spec.GenericService = &v1alpha1.GenericService{Unit: "shop.service"}
	standby := newSurvey([]byte("key"), nil, nil)
	w := surveyWorkload(t.Context(), service, namedUnits{"shop.service": {Fragment: "items.go", DropIns: []string{"uses.go"}}}, standby)

	for dropIn, want := range map[string][]string{"uses.go": nil, "survey.go": {"unit shop.service"}} {
		owner := newSurvey([]byte("key"), nil, nil)
		owner.addUnit("unit shop.service", []string{"items.go", dropIn})

		found := standby.gaps(w, nil, parsePrints(owner.report()))
		if got := slices.Concat(found.missing, found.different); !slices.Equal(got, want) {
			t.Errorf("with %s on the owner, the hosts differ in %q, want %q", dropIn, got, want)
		}
	}
}
