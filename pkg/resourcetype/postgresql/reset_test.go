package postgresql

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/postgresql/internal/timeline"
)

// pg_resetwal continues the timeline of the last checkpoint. Just after a promotion, that is the former timeline.
func TestLogResetOntoAFormerTimelineIsBroken(t *testing.T) {
	const promotedAt timeline.LSN = 0x3000000

	s := &server{inst: &resourcetype.Instance{}, spec: &v1alpha1.PostgreSQL{DataDirectory: filepath.Join(t.TempDir(), "data")}}
	root, err := os.OpenRoot(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	log := &walFiles{root: root, segmentSize: 16 << 20}
	defer log.close()
	log.history = timeline.History{Timeline: 2, Promotions: []timeline.Promotion{{From: 1, To: 2, At: promotedAt}}}

	for name, tc := range map[string]struct {
		control    controlHead
		wantBroken bool
	}{
		"no checkpoint since the promotion": {control: controlHead{timeline: 1, checkpoint: promotedAt - 100}},
		"a checkpoint on the new timeline":  {control: controlHead{timeline: 2, checkpoint: promotedAt + 100}},
		"reset before that checkpoint":      {control: controlHead{timeline: 1, checkpoint: promotedAt + 100}, wantBroken: true},
	} {
		log.control = tc.control
		if got := new(memory).describeCopy(s, log, promotedAt+200).Broken; got != tc.wantBroken {
			t.Errorf("%s: the copy is broken: %t, want %t", name, got, tc.wantBroken)
		}
	}
}
