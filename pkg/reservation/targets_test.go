package reservation

import (
	"context"
	"encoding/binary"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/reservation/nvme"
	"github.com/quorate/quorate/pkg/reservation/scsi"
)

// nvmeFunc is an NVMe transport.
type nvmeFunc func(context.Context, nvme.Command) (uint16, []byte, error)

func (f nvmeFunc) Do(ctx context.Context, c nvme.Command) (uint16, []byte, error) { return f(ctx, c) }

func TestNVMeUnregistersKeyZero(t *testing.T) {
	disk := NewFake()
	dev := controller{disk, "a"}.device()
	_, err := Acquire(t.Context(), dev, key(t, 1, 1), nil)
	must(t, err)
	for range 2 { // the second time the host has no registration
		must(t, dev.RegisterIgnore(t.Context(), 0))
		if st := disk.Status(); st.Holder != 0 || len(st.Keys) != 0 {
			t.Errorf("status %+v, want a free namespace", st)
		}
	}
}

func TestNVMeWithoutPersistence(t *testing.T) {
	disk := NewFake()
	disk.PTPL = false
	_, err := Acquire(t.Context(), controller{disk, "a"}.device(), key(t, 1, 1), nil)
	must(t, err)
	b := controller{disk, "b"}.device()
	if r, err := Acquire(t.Context(), b, key(t, 2, 2), nil); err != nil || !r.Preempted || r.Proof() {
		t.Errorf("Acquire() = %+v, %v; want a takeover without proof", r, err)
	}
	must(t, Advance(t.Context(), b, key(t, 2, 2), key(t, 2, 3)))
}

// TestTransition checks that a short ANA transition is waited out, and that a long pause is never reported as a loss.
func TestTransition(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk, me := NewFake(), key(t, 1, 1)
		_, err := Acquire(t.Context(), disk.Host("a"), me, nil)
		must(t, err)
		inTransition := func(d time.Duration) Device {
			end := time.Now().Add(d)
			return &nvmeDisk{name: "nvme", transport: nvmeFunc(func(ctx context.Context, c nvme.Command) (uint16, []byte, error) {
				if time.Now().Before(end) {
					return 0x303, nil, nil
				}
				return controller{disk, "a"}.Do(ctx, c)
			})}
		}
		answering := func(r scsi.Reply) Device {
			tg := newTarget(disk, "a")
			tg.replies = make([]scsi.Reply, 1000)
			fill(tg.replies, r)
			return tg.device()
		}
		must(t, Verify(t.Context(), inTransition(time.Second), me))
		for name, dev := range map[string]Device{
			"ANA transition":  inTransition(time.Hour),
			"ALUA transition": answering(checkCondition(2, 4, 0x0a)),
			"busy":            answering(scsi.Reply{Status: 8}),
			"unit attentions": answering(checkCondition(6, 0x2a, 6)),
		} {
			_, acquireErr := Acquire(t.Context(), dev, me, nil)
			_, identityErr := Identity(t.Context(), answering(checkCondition(6, 0x2a, 6)))
			for _, err := range []error{
				acquireErr, identityErr, Verify(t.Context(), dev, me), Holds(t.Context(), dev, me), Advance(t.Context(), dev, me, key(t, 1, 2)),
			} {
				if !errors.Is(err, ErrPath) || errors.Is(err, ErrLost) {
					t.Errorf("%s: %v, want only ErrPath", name, err)
				}
			}
		}
	})
}

// identificationPage is a disk that has only VPD page 0x83.
type identificationPage struct {
	scsi.Transport
	designators []byte
}

func (p identificationPage) Do(_ context.Context, c scsi.Command) (scsi.Reply, error) {
	page := append(binary.BigEndian.AppendUint16([]byte{0, 0x83}, uint16(len(p.designators))), p.designators...)
	return scsi.Reply{Data: page[:min(len(page), int(binary.BigEndian.Uint16(c.CDB[3:])))]}, nil
}

func TestIdentificationPage(t *testing.T) {
	naa := []byte{1, 3, 0, 8, 0x50, 1, 2, 3, 4, 5, 6, 7}
	port := append([]byte{0x53, 0x98, 0, 120}, make([]byte, 120)...) // the target port's name
	identify := func(designators ...[]byte) (string, error) {
		var page identificationPage
		for _, d := range designators {
			page.designators = append(page.designators, d...)
		}
		return Identity(t.Context(), &scsiDisk{name: "sda", transport: page})
	}
	if name, err := identify(naa, port, port, port); err != nil || name != "naa.5001020304050607" {
		t.Errorf("a long page: %q, %v", name, err)
	}
	if _, err := identify(port); !errors.Is(err, ErrNoIdentity) {
		t.Errorf("a page without a name: %v, want ErrNoIdentity", err)
	}
	if _, err := identify(naa, port[:20]); err == nil || errors.Is(err, ErrNoIdentity) {
		t.Errorf("a corrupt page: %v, want another error than ErrNoIdentity", err)
	}
}

// failingReset is a target whose first resets fail.
type failingReset struct {
	*target
	err   error
	times int
}

func (f *failingReset) Reset(ctx context.Context) error {
	if f.times--; f.times >= 0 {
		return f.err
	}
	return f.target.Reset(ctx)
}

// fixedPaths is a Map of given paths.
type fixedPaths struct {
	*fakeMap
	devices []Device
}

func (m fixedPaths) Paths() ([]Device, error) { return m.devices, nil }

func TestFailingReset(t *testing.T) {
	for name, tc := range map[string]struct {
		err        error
		times      int
		secondPath bool
		proof      bool
	}{
		"another reset is running": {err: unix.EAGAIN, times: 3, proof: true},
		"refused":                  {err: unix.EIO, times: 100},
		"refused on one path":      {err: unix.EIO, times: 100, secondPath: true, proof: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				disk := NewFake()
				_, err := Acquire(t.Context(), disk.Host("a1"), key(t, 1, 1), nil)
				must(t, err)
				var dev Device = &scsiDisk{name: "sda", transport: &failingReset{newTarget(disk, "a1"), tc.err, tc.times}}
				if tc.secondPath {
					dev = NewMultipath("m", fixedPaths{newFakeMap(disk, "a"), []Device{dev, newTarget(disk, "a2").device()}})
				}
				if r, err := Acquire(t.Context(), dev, key(t, 1, 2), nil); err != nil || r.Proof() != tc.proof {
					t.Errorf("Acquire() = %+v, %v; want proof %t", r, err, tc.proof)
				}
			})
		})
	}
}

func TestNVMeHeldByAll(t *testing.T) {
	disk := NewFake()
	_, err := Acquire(t.Context(), disk.Host("a"), key(t, 1, 1), nil)
	must(t, err)
	report := controller{disk, "a"}.report()
	report[4] = nvmeAllRegistrants
	dev := &nvmeDisk{transport: nvmeFunc(func(context.Context, nvme.Command) (uint16, []byte, error) { return 0, report, nil })}
	if st, err := dev.ReadStatus(t.Context()); err != nil || st.Holder != 0 || st.Type != 7 {
		t.Errorf("ReadStatus() = %+v, %v; want type 7 without a holder", st, err)
	}
}
