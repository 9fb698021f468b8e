package dnsupdate

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/testsupport/frozen"
)

func TestFrozenMark(t *testing.T) {
	frozen.Format(t, "wire/dns-mark.txt", func(m *Mark) ([]byte, error) {
		txt := m.record(&Entry{Name: "shop.example.org."})
		return []byte(txt.Hdr.Name + "\n" + strings.Join(txt.Txt, "\n")), nil
	}, func(raw []byte) (*Mark, error) {
		m, err := ParseMark(strings.Split(string(raw), "\n")[1:])
		return &m, err
	})
}
