package state

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testsupport/frozen"
	"github.com/quorate/quorate/pkg/quorum"
)

func arbiterEvery(interval time.Duration) *WitnessSettings {
	return &WitnessSettings{URL: "https://192.0.2.9:3344/east", Fingerprint: "sha256:00", Key: []byte("key"), Interval: interval}
}

// The id is frozen too, because vote records store it.
func TestFrozenArbiter(t *testing.T) {
	write := func() ([]byte, error) { return json.Marshal(arbiterEvery(time.Second)) }
	frozen.Each(t, "arbiter/settings.json", write, func(t *testing.T, s frozen.Sample) {
		var got struct {
			Settings WitnessSettings
			ID       uint32
		}
		if err := json.Unmarshal(s.Bytes, &got.Settings); err != nil {
			t.Fatal(err)
		}
		got.ID = WitnessID(&got.Settings)
		frozen.WantValues(t, s, got)
	})
}

func TestRecordedArbiterKeepsItsInterval(t *testing.T) {
	before, after := &Settings{Witness: arbiterEvery(3 * time.Second)}, &Settings{Witness: arbiterEvery(time.Second)}
	recorded, now := WitnessID(before.Witness), &Snapshot{}
	now.Committed = &quorum.Record{Witness: uint64(recorded)<<32 | 1}
	KeepWitnesses(after, before, now)
	if c := MembershipConfig(after); c.WitnessInterval(recorded) != 3*time.Second || c.WitnessInterval(c.Witness.ID) != time.Second {
		t.Errorf("got %+v", c.Witness)
	}
}
