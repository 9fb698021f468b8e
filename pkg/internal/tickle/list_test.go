package tickle

import (
	"bytes"
	"net/netip"
	"reflect"
	"testing"

	"github.com/quorate/quorate/internal/testsupport/frozen"
)

var (
	vip4, vip6 = netip.MustParseAddr("10.9.0.50"), netip.MustParseAddr("fd09::50")
	client4    = connection{netip.MustParseAddrPort("10.9.0.2:40000"), 445}
	client6    = connection{netip.MustParseAddrPort("[fd09::2]:700"), 2049}
)

func sample() lists { return lists{vip4: {client4}, vip6: {client6}, vip4.Next(): {}} }

func many(n int) []connection {
	list := make([]connection, n)
	for i := range list {
		list[i] = connection{netip.AddrPortFrom(client4.client.Addr(), uint16(i)), 445}
	}
	return list
}

func TestFrozenMessage(t *testing.T) {
	frozen.Each(t, "wire/tickle-1", func() ([]byte, error) { return sample().encode(), nil }, func(t *testing.T, s frozen.Sample) {
		if got, err := decode(s.Bytes); err != nil || !reflect.DeepEqual(got, sample()) {
			t.Errorf("decoded %v, %v", got, err)
		}
		if got := sample().encode(); !bytes.Equal(got, s.Bytes) {
			t.Errorf("encoded %x, want %x", got, s.Bytes)
		}
	})
}

func TestDecodeRefuses(t *testing.T) {
	good := sample().encode()
	for name, data := range map[string][]byte{
		"empty": nil, "newer": {2}, "truncated": good[:len(good)-1], "address length": {1, 5, 0, 0, 0, 0, 0, 0, 0},
		"too long": lists{vip4: many(MaxPerAddress + 1)}.encode(),
	} {
		if _, err := decode(data); err == nil {
			t.Errorf("%s: accepted", name)
		}
	}
}

func TestLimit(t *testing.T) {
	l := lists{vip6: {client6, client6}, vip4: many(5000)}
	if dropped := l.limit(); dropped != 5000-MaxPerAddress || len(l[vip6]) != 1 {
		t.Errorf("dropped %d, and kept %v", dropped, l[vip6])
	}
	for ip, i := vip4, 0; i < 6; ip, i = ip.Next(), i+1 {
		l[ip] = many(5000)
	}
	l.limit()
	if want := (MaxPerHost - 1) / 6; len(l[vip6]) != 1 || len(l[vip4]) != want {
		t.Errorf("the quiet address keeps %d and a busy one %d, want 1 and %d", len(l[vip6]), len(l[vip4]), want)
	}
	if _, err := decode(l.encode()); err != nil {
		t.Error(err)
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(sample().encode())
	f.Fuzz(func(t *testing.T, data []byte) {
		l, err := decode(data)
		if err != nil {
			return
		}
		if again, err := decode(l.encode()); err != nil || !reflect.DeepEqual(again, l) {
			t.Errorf("%v became %v, %v", l, again, err)
		}
	})
}
