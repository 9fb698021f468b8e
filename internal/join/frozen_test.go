package join

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pki"
	"github.com/quorate/quorate/internal/testsupport/frozen"
)

func TestFrozenToken(t *testing.T) {
	want := Invitation{
		Address:        "192.0.2.100:6443",
		Expires:        time.Unix(1800000000, 0),
		bootstrapToken: "abcdef.0123456789abcdef",
		caFingerprint:  pki.Fingerprint([]byte("public key")),
	}
	write := func() ([]byte, error) { return []byte(want.Token()), nil }
	frozen.Each(t, "standalone/join-token.txt", write, func(t *testing.T, s frozen.Sample) {
		got, err := Parse(want.Address, string(s.Bytes))
		if err != nil || got != want {
			t.Errorf("got %+v, %v; want %+v", got, err, want)
		}
		frozen.WantContent(t, s.Bytes, []byte(want.Token()))
	})
	frozen.Unchanged(t, "standalone/join-names.json", []string{SignerName, Group})
}
