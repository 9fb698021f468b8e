package storagetest

import (
	"testing"

	"github.com/quorate/quorate/internal/testsupport/frozen"
)

func TestFrozenRequest(t *testing.T) {
	encode := func(r *Request) ([]byte, error) { return []byte(r.String()), nil }
	decode := func(raw []byte) (*Request, error) {
		r, err := Parse(string(raw))
		return &r, err
	}
	frozen.Format(t, "api/storage-test.json", encode, decode, func(r *Request) {
		r.Device = "/dev/sdb"
		r.Step = Preempt
	})
}
