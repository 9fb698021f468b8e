package monitor

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// Maintain implements resourcetype.Maintainer.
func (f fakeType) Maintain(_ context.Context, inst *resourcetype.Instance) error {
	f.host.set(func() {
		f.host.data["maintained "+inst.Resource.Name] = fmt.Sprint(string(inst.Spec), inst.Addresses, inst.PendingTimeout)
	})
	return f.host.call("Maintain", inst)
}

// TestTakenOverInPlace: parameters that need no restart reach the type's Maintain, and the record, and nothing is started anew. What
// Maintain has to tell is beside the state, until it has nothing to tell.
func TestTakenOverInPlace(t *testing.T) {
	b := newBed(t)
	with := func(size string) GroupDesired {
		d := desired(1, true)
		d.Resources[0].Spec = json.RawMessage(`{"type":"Disk","loopbackDisk":{"file":"/f","size":"` + size + `"}}`)
		return d
	}
	message := func(r GroupReport) string {
		for _, one := range r.Resources {
			if one.Name == "disk" {
				return one.Message
			}
		}
		return ""
	}
	b.apply(with("1Gi"))
	b.eventually("online", isOnline)
	b.host.set(func() { b.host.fail["Maintain disk"] = errors.New("no room for 2Gi") })
	b.apply(with("2Gi"))
	r := b.eventually("told", func(r GroupReport) bool { return strings.Contains(message(r), "no room for 2Gi") })
	if !isOnline(r) {
		t.Errorf("what could not be maintained has failed: %+v", r)
	}
	b.host.set(func() { delete(b.host.fail, "Maintain disk") })
	b.eventually("quiet again", func(r GroupReport) bool { return message(r) == "" })
	b.host.mu.Lock()
	spec := b.host.data["maintained disk"]
	b.host.mu.Unlock()
	if !strings.Contains(spec, "2Gi") {
		t.Errorf("Maintain was given %s", spec)
	}
	for _, name := range []string{"disk", "app"} {
		if _, starts := b.host.count(name); starts != 1 {
			t.Errorf("%s was started %d times", name, starts)
		}
	}
	records, damage := b.store.Resources()
	if len(damage) > 0 {
		t.Fatal(damage)
	}
	for _, record := range records {
		if record.Resource.Name == "disk" && !strings.Contains(string(record.Spec), "2Gi") {
			t.Errorf("the record has %s", record.Spec)
		}
	}
	// Another parameter at the same time is a restart, as ever.
	d := with("3Gi")
	d.Resources[0].Spec = json.RawMessage(`{"type":"Disk","loopbackDisk":{"file":"/f","size":"3Gi","options":["ro"]}}`)
	b.apply(d)
	b.eventually("started anew", func(r GroupReport) bool { _, starts := b.host.count("disk"); return starts == 2 && isOnline(r) })
}

// TestTunedWhileFailed: whoever gives a failed resource other parameters wants it tried, also if they need no restart.
func TestTunedWhileFailed(t *testing.T) {
	b := newBed(t)
	with := func(fsck string) GroupDesired {
		d := desired(1, true)
		d.Resources[0].Timing.Restart = lifecycle.Restart{Policy: lifecycle.RestartNever}
		d.Resources[0].Spec = json.RawMessage(`{"type":"Disk","loopbackDisk":{"file":"/f","fsck":"` + fsck + `"}}`)
		return d
	}
	b.host.set(func() { b.host.fail["Online disk"] = errors.New("damaged") })
	b.apply(with("Auto"))
	b.eventually("failed", func(r GroupReport) bool { return r.State == "Failed" })
	b.host.set(func() { delete(b.host.fail, "Online disk") })
	b.apply(with("Force"))
	b.eventually("online", isOnline)
}

// TestAddressesInPlace: a network name hears of other addresses, although its own spec is the same, and a type of the timeout in force.
func TestAddressesInPlace(t *testing.T) {
	b := newBed(t)
	b.online()
	d := desired(1, true)
	d.Resources[2].Addresses = []netip.Addr{netip.MustParseAddr("192.0.2.7")}
	b.apply(d)
	b.eventually("maintained", func(GroupReport) (told bool) {
		b.host.set(func() { told = strings.HasSuffix(b.host.data["maintained app"], "[192.0.2.7] 5s") })
		return told
	})
	if _, starts := b.host.count("app"); starts != 1 {
		t.Errorf("it was started %d times", starts)
	}
}

// TestFingerprintsOfAnotherVersion: an upgrade after which more is taken over in place restarts nothing.
func TestFingerprintsOfAnotherVersion(t *testing.T) {
	b := newBed(t)
	b.online()
	b.crash()
	resources, _ := b.store.Resources()
	groups, _ := b.store.Groups()
	for i, r := range resources {
		r.Machine.Fingerprint, groups[0].Machine.Desired.Resources[i].Fingerprint = "older", "older"
		if err := errors.Join(b.store.PutResource(r), b.store.PutGroup(groups[0])); err != nil {
			t.Fatal(err)
		}
	}
	b.adopt(1)
	time.Sleep(50 * time.Millisecond)
	b.apply(desired(1, true))
	time.Sleep(50 * time.Millisecond)
	for _, name := range []string{"disk", "ip", "app"} {
		if n, starts := b.host.count(name); n != 1 || starts != 1 {
			t.Errorf("%s: %d instances, %d starts", name, n, starts)
		}
	}
}

// TestFingerprintsForOlderAgents: the run state has what an agent computes that starts an application anew for another stop.
func TestFingerprintsForOlderAgents(t *testing.T) {
	const want = "b88bfa16b9df6c11488251c8"
	b, d := newBed(t), desired(1, true)
	d.Resources[2].Spec = json.RawMessage(`{"genericApplication":{"stop":{}}}`)
	b.apply(d)
	b.eventually("online", isOnline)
	resources, _ := b.store.Resources()
	groups, _ := b.store.Groups()
	saved := map[string]string{}
	for _, r := range resources {
		saved[r.Resource.Name] = r.Machine.Fingerprint
	}
	if wanted := groups[0].Machine.Desired.Resources[2].Fingerprint; saved["app"] != want || wanted != want {
		t.Errorf("started with %s, wanted with %s: both must be %s", saved["app"], wanted, want)
	}
}
