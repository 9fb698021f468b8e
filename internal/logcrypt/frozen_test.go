package logcrypt

import (
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/testsupport/frozen"
)

func TestFrozenSealedOutput(t *testing.T) {
	const output = "the last lines\n"
	random, err := NewKey()
	if err != nil {
		t.Fatal(err)
	}
	key, err := random.KEM().DeriveKeyPair([]byte("the seed of the key of this sample"))
	if err != nil {
		t.Fatal(err)
	}
	request := &v1alpha1.LogRequest{}
	request.UID = "uid"
	request.Spec.PublicKey = key.PublicKey().Bytes()
	sealed, err := Seal(request, output)
	if err != nil {
		t.Fatal(err)
	}
	write := func() ([]byte, error) { return sealed, nil }
	frozen.Each(t, "api/sealed-output", write, func(t *testing.T, s frozen.Sample) {
		for writer, answer := range map[string][]byte{"the release": s.Bytes, "this build": sealed} {
			request.Status.Output = answer
			if got, err := Open(request, key); err != nil || got != output {
				t.Errorf("sealed by %s: got %q, %v; want %q", writer, got, err, output)
			}
		}
	})
}
