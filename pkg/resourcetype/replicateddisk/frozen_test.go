package replicateddisk

import (
	"encoding/json"
	"net/netip"
	"path/filepath"
	"reflect"
	"testing"

	"github.com/quorate/quorate/internal/testsupport/frozen"
	"github.com/quorate/quorate/pkg/resourcetype/replicateddisk/internal/drbd"
	"github.com/quorate/quorate/pkg/resourcetype/replicateddisk/internal/stamp"
)

// Agents of different versions exchange offers, and read each other's link files.
func TestFrozenFormats(t *testing.T) {
	frozen.JSON[request](t, "wire/drbd-request.json")
	frozen.JSON[offer](t, "wire/drbd-offer.json")
	frozen.JSON[drbd.Link](t, "run/drbd-link.json")
	wantJSON(t, `{"size":4096,"secret":"S","generations":{"current":80,"bitmap":64,"history":[48,4]}}`,
		offer{Size: 4096, Secret: "S", Generations: drbd.Generations{Current: 80, Bitmap: 64, History: [2]uint64{48, 4}}})
	wantJSON(t, `{"local":"10.0.0.1:7789","peer":"","secret":"S"}`, drbd.Link{Local: netip.MustParseAddrPort("10.0.0.1:7789"), Secret: "S"})
}

func TestFrozenMarkers(t *testing.T) {
	frozenMarker[stamp.Stamp](t, "state/drbd-stamp.json")
	frozenMarker[verification](t, "state/drbd-verification.json")
	names := []string{failed, formatting, discarded, stamped, superseded, verified}
	frozen.Unchanged(t, "state/drbd-markers.json", names)
	history := []string{verifyAfter, interrupted, serial, rolledBack, restored, snapshotRecords, wiping}
	frozen.Unchanged(t, "state/drbd-history-markers.json", history)
}

func frozenMarker[T comparable](t *testing.T, name string) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "marker")
	write := func(v *T) error { return store(marker(path), *v) }
	read := func() (*T, error) {
		value, err := load[T](marker(path))
		return &value, err
	}
	frozen.File(t, name, path, write, read)
}

func wantJSON[T any](t *testing.T, text string, want T) {
	t.Helper()
	var got T
	if err := json.Unmarshal([]byte(text), &got); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%s: got %+v, %v", text, got, err)
	}
}
