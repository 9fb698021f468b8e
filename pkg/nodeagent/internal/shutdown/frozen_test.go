package shutdown

import (
	"testing"

	"github.com/go-logr/logr"

	"github.com/quorate/quorate/internal/testsupport/frozen"
	"github.com/quorate/quorate/pkg/model"
)

func TestFrozenDeparture(t *testing.T) {
	dir := t.TempDir()
	save := func(m *model.Member) error {
		saveDeparture(dir, *m, logr.Discard())
		return nil
	}
	load := func() (*model.Member, error) {
		var d departures
		d.load(dir, logr.Discard())
		return &model.Member{ID: 7, Generation: d.latest[7]}, nil
	}
	frozen.File(t, "state/departure.json", dir+"/departure.json", save, load, func(m *model.Member) { m.ID = 7 })
}
