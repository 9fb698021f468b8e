package ipaddress

import (
	"errors"
	"net/netip"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/addressguard"
	"github.com/quorate/quorate/pkg/addressguard/netpair"
	"github.com/quorate/quorate/pkg/internal/netrepair"
)

func TestEarlyStart(t *testing.T) {
	refused := func() error { return errors.New("no lease") }
	for name, c := range map[string]struct {
		address              string
		unstaged, unreleased bool
		mayAct               func() error
		saveData             func(any) error
		starts               bool
	}{
		"staged and released": {address: "10.9.0.50/24", starts: true},
		"not staged":          {address: "10.9.0.50/24", unstaged: true},
		"not released":        {address: "10.9.0.50/24", unreleased: true},
		"without a lease":     {address: "10.9.0.50/24", mayAct: refused},
		"without a record":    {address: "10.9.0.50/24", saveData: func(any) error { return errors.New("the disk is full") }},
		"IPv6":                {address: "fd09::50/64"},
	} {
		t.Run(name, func(t *testing.T) {
			netpair.New(t)
			typ, inst := New(stagingGuard(t)), instance("a", c.address)
			inst.TakenOver, inst.MayAct, inst.SaveData = !c.unreleased, c.mayAct, c.saveData
			ip := netip.MustParsePrefix(c.address).Addr()

			if !c.unstaged {
				typ.Stage(inst.Spec)
			}
			if IsLocal(ip) {
				t.Fatal("staging has added the address")
			}
			typ.StartEarly(inst)
			if IsLocal(ip) != c.starts {
				t.Fatalf("the address is on the host: %v, want %v", IsLocal(ip), c.starts)
			}

			// The ordinary start completes what was left, and does not interrupt what was done.
			early := typ.heldBy(inst)
			inst.MayAct, inst.SaveData = nil, nil
			must(t, typ.Online(t.Context(), inst))
			if !IsLocal(ip) || c.starts && typ.heldBy(inst) != early {
				t.Error("Online has not kept the address online")
			}

			must(t, typ.Terminate(t.Context(), inst))
			if IsLocal(ip) {
				t.Error("the address has outlived Terminate")
			}
		})
	}
}

func stagingGuard(t *testing.T) *addressguard.Kernel {
	t.Helper()
	tables, err := netrepair.Open(true)
	must(t, err)
	guard, err := addressguard.NewRepairing(tables)
	must(t, err)
	t.Cleanup(func() {
		guard.RemoveSpares()
		must(t, errors.Join(guard.Cleanup(), tables.Close()))
	})

	must(t, guard.Resume(addressguard.BootTime()+time.Hour))
	return guard
}
