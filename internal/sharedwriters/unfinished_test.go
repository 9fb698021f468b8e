package sharedwriters

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/bounded"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/reservation"
)

// draining has removed the key, and still waits for the victim's writes when the command fails on the host.
type draining struct {
	reservation.Device
	failure, reset error
}

func (d *draining) PreemptAbort(ctx context.Context, key, victim reservation.Key) error {
	if err := d.Device.PreemptAbort(ctx, key, victim); err != nil {
		return err
	}
	return d.failure
}

func (d *draining) LUNReset(context.Context) error { return d.reset }

type alone struct{}

func (alone) Members() map[model.NodeID]string                                  { return map[model.NodeID]string{1: "a"} }
func (alone) Ask(context.Context, []reservation.Key) map[reservation.Key]Answer { return nil }

func TestUnfinishedPreempt(t *testing.T) {
	for _, failure := range []error{bounded.ErrHung, reservation.ErrPath, reservation.ErrAttention} {
		for _, end := range []string{"reset", "new writer", "operator"} {
			t.Run(failure.Error()+"/"+end, func(t *testing.T) {
				disk := reservation.NewFake()
				join := func(host string, node model.NodeID, serial model.Epoch) reservation.Key {
					key, err := reservation.NewKey(1, node, serial)
					if err := errors.Join(err, reservation.Join(t.Context(), disk.Host(host), key, leased)); err != nil {
						t.Fatal(err)
					}
					return key
				}
				dev := &draining{disk.Host("a"), failure, reservation.ErrUnsupported}
				dir := UnfinishedDir(t.TempDir())
				restart := func(serial model.Epoch) *Member {
					return &Member{
						Key: join("a", 1, serial), Cluster: alone{}, MayAct: leased, Unfinished: dir,
						Preempted:  func(reservation.Key) {},
						WithDevice: func(f func(reservation.Device) error) error { return f(dev) },
					}
				}
				m := restart(2)
				victim := join("b", 2, 2)
				for range 2 {
					if list, err := m.Survey(t.Context()); err == nil || m.Answer() != Preempting {
						t.Fatalf("S13: the list is %v, and peers are told %s", list, m.Answer())
					}
				}
				m = restart(3)
				if _, err := m.Survey(t.Context()); err == nil || !strings.Contains(err.Error(), dir.Path(victim)) {
					t.Fatalf("after a restart: %v", err)
				}
				dev.failure = nil
				switch end {
				case "reset":
					dev.reset = nil
				case "new writer":
					join("b", 2, 3)
				case "operator":
					os.Remove(dir.Path(victim))
				}
				if list, err := m.Survey(t.Context()); len(list) != 1 || m.Answer() != InUse {
					t.Errorf("got %v, %v, and the answer %s", list, err, m.Answer())
				}
			})
		}
	}
}
