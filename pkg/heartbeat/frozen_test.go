package heartbeat

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testsupport/frozen"
)

func TestFrozenDatagrams(t *testing.T) {
	c := codec(t, 0x1122334455667788, keyA)
	for _, version := range []uint8{1, 2, 3, 4, 5} {
		frozen.Each(t, fmt.Sprintf("wire/heartbeat-%d", version), func() ([]byte, error) {
			d := datagram(c, version, in(version, full()))
			d.Echoes = []Echo{{Peer: 3, Sequence: 11, Age: 120 * time.Millisecond}}
			return c.Append(nil, d, 0)
		}, func(t *testing.T, s frozen.Sample) {
			var d Datagram
			if err := c.Decode(s.Bytes, &d); err != nil {
				t.Fatal(err)
			}
			frozen.WantValues(t, s, &d) // TestCodecGolden pins the encoder
		})
	}
}
