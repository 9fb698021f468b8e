package alerts

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestHostWithoutQuorumGivesTheCommand(t *testing.T) {
	inWorld(t, func(w *world) {
		w.kill(1, 2)
		lost := w.objects.Nodes[0].Name + "," + w.objects.Nodes[1].Name
		survivor := w.notifiers[3]

		found := survivor.withoutQuorum(w.objects, w.snapshot(3))
		if len(found) != 1 || !strings.HasSuffix(found[0].Next, ": quorate-agent quorum force --gone "+lost) {
			w.Errorf("the findings are %+v", found)
		}

		known, err := survivor.cfg.Live.State(time.Now())
		if err != nil || strings.Join(known.Silent, ",") != lost {
			w.Errorf("the command line is told %+v, %v", known, err)
		}
	})
}

// Only a command on the host reads the statuses of a cluster that is not standalone and has no receivers.
func TestCommandOnAHostGetsTheReports(t *testing.T) {
	inWorld(t, func(w *world) {
		w.kill(1, 2, 3)
		synctest.Wait()
		w.objects.Cluster.Spec.Alerts = nil
		w.start(2, 3)
		w.after(time.Minute)

		for _, inDoubt := range []bool{true, false} {
			known, err := w.notifiers[3].cfg.Live.State(time.Now())
			if err != nil || (known.Doubt != "") != inDoubt {
				w.Fatalf("got %+v, %v; want a doubt: %t", known, err, inDoubt)
			}
			w.after(3 * time.Second)
		}
	})
}
