package readiness

import (
	"context"
	"os"
	"path/filepath"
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
		itemsOf(t.Context(), service, unit, s)
		return s.items["unit shop.service"]
	}
	if digest(file("override.conf")) == digest() {
		t.Error("an administrator's drop-in makes no difference")
	}
	if digest(file("zz-quorate-guard.conf")) != digest() {
		t.Error("a host with the guard differs from one without it")
	}
}
