package smb

import (
	"errors"
	"net/netip"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
)

func TestRestartForNetBIOS(t *testing.T) {
	// shares has one share for each setting.
	shares := func(settings ...*v1alpha1.NetBIOS) (list []backend.Share) {
		for i, s := range settings {
			list = append(list, backend.Share{
				Resource: resourcetype.Identity{UID: string(rune('a' + i))}, Spec: v1alpha1.FileShare{SMB: &v1alpha1.SMBOptions{NetBIOS: s}},
			})
		}
		return list
	}
	on, wins := &v1alpha1.NetBIOS{}, &v1alpha1.NetBIOS{WINSServers: []string{"192.0.2.9"}}
	run := &runState{Addresses: []netip.Addr{netip.MustParseAddr("192.0.2.1")}}
	for name, tc := range map[string]struct {
		before, after []backend.Share
		restart       bool
	}{
		"turned on":            {shares(nil), shares(on), true},
		"turned off":           {shares(on), shares(nil), true},
		"new WINS server":      {shares(on), shares(on, wins), true},
		"second share with it": {shares(wins), shares(wins, on), false},
		"its share stops":      {shares(nil, on), shares(nil), false},
	} {
		srv := &backend.Server{RunDir: t.TempDir(), NetworkName: "files", Shares: tc.before}
		if err := writeVolatile(netBIOSPath(srv), netBIOSConfig(srv, run)); err != nil {
			t.Fatal(err)
		}
		srv.Shares = tc.after
		if err := restartForNetBIOS(srv, run, tc.before); errors.Is(err, backend.ErrRestart) != tc.restart {
			t.Errorf("%s: %v", name, err)
		}
	}
}
