package resourcehost

import (
	"bytes"
	"testing"

	"github.com/quorate/quorate/internal/testsupport/frozen"
)

type bufferPipe struct{ *bytes.Buffer }

func (bufferPipe) Close() error { return nil }

func TestFrozenFrame(t *testing.T) {
	frozen.Format(t, "wire/resource-host.json", func(f *frame) ([]byte, error) {
		var b bytes.Buffer
		err := newWire(bufferPipe{&b}).send(f)
		return b.Bytes(), err
	}, func(raw []byte) (*frame, error) {
		return newWire(bufferPipe{bytes.NewBuffer(raw)}).receive()
	}, func(f *frame) { f.Kind, f.Op = kindCall, opOnline })
}
