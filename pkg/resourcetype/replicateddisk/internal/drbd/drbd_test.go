package drbd

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const procDRBD = `version: 8.4.11 (api:1/proto:86-101)
srcversion: 19D914EA50F713FCCE48607 

 1: cs:Connected ro:Primary/Secondary ds:UpToDate/UpToDate C r-----
    ns:0 nr:0 dw:0 dr:0 al:0 bm:0 lo:10 pe:0 ua:0 ap:0 ep:1 wo:f oos:0
 2: cs:SyncTarget ro:Secondary/Primary ds:Inconsistent/UpToDate C r-----
    ns:0 nr:8192 dw:8192 dr:0 al:0 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:24536
	[====>...............] sync'ed: 25.0% (24536/32728)K
	finish: 0:00:11 speed: 2,048 (2,048) want: 2,048 K/sec
 3: cs:StandAlone ro:Primary/Unknown ds:UpToDate/DUnknown   s-----
    ns:0 nr:0 dw:0 dr:0 al:0 bm:0 lo:0 pe:2 ua:0 ap:2 ep:1 wo:f oos:0

11: cs:Unconfigured
`

func TestParseStatus(t *testing.T) {
	for minor, want := range map[int32]Status{
		0:  {},
		1:  {Exists: true, Connection: "Connected", Primary: true, Disk: UpToDate, PeerDisk: UpToDate, LocalPending: true},
		2:  {Exists: true, Connection: "SyncTarget", PeerPrimary: true, Disk: Inconsistent, PeerDisk: UpToDate, SyncPercent: 25},
		3:  {Exists: true, Primary: true, Disk: UpToDate, PeerDisk: "DUnknown", Frozen: true, PeerPending: true, ApplicationPending: true},
		11: {Exists: true},
	} {
		if got, err := ParseStatus(procDRBD, minor); got != want || err != nil {
			t.Errorf("minor %d: got %+v, %v; want %+v", minor, got, err, want)
		}
	}
	if _, err := ParseStatus("version: 9.2.5 (api:2/proto:86-122)\n", 1); !errors.Is(err, ErrVersion) {
		t.Errorf("DRBD 9: got %v", err)
	}
}

func FuzzParse(f *testing.F) {
	f.Add(procDRBD)
	f.Add("A8F2C1D3E4B59671:0000000000000004:0000000000000000:0000000000000000:1:1:1:0:0:0:0\n")
	f.Fuzz(func(t *testing.T, text string) {
		if s, _ := ParseStatus(text, 2); s.SyncPercent < 0 || s.SyncPercent > 100 || s.Mirrored() && !s.Exists {
			t.Errorf("got %+v", s)
		}
		if g, err := ParseGenerations(text); err == nil && g.Current&1 != 0 {
			t.Errorf("the role is part of %+v", g)
		}
	})
}

func TestRelation(t *testing.T) {
	primary := Generations{Current: 0x50, Bitmap: 0x40, History: [2]uint64{0x30, justCreated}}
	for text, want := range map[string]Relation{
		"4:0:0:0":     Behind,
		"41:0:30:4":   Behind, // a primary that crashed
		"30:0:4:0":    Behind,
		"61:40:30:4":  Forked,
		"60:30:4:0":   Diverged,
		"60:50:40:30": Diverged, // ahead of the primary
		"70:4:0:0":    Unrelated,
		"70:0:80:4":   Unrelated,
	} {
		g, err := ParseGenerations(text + ":1:1:0:0:0:0:0\n")
		if got := g.RelationTo(primary); got != want || err != nil {
			t.Errorf("%s: got %d, %v; want %d", text, got, err, want)
		}
	}
}

func backing(t *testing.T, offset int64, data []byte) string {
	t.Helper()
	file, err := os.Create(filepath.Join(t.TempDir(), "disk"))
	if err != nil {
		t.Fatal(err)
	}
	_, err = file.WriteAt(data, offset)
	if err := errors.Join(err, file.Truncate(MinSize), file.Close()); err != nil {
		t.Fatal(err)
	}
	return file.Name()
}

func TestInspect(t *testing.T) {
	inspect := func(path string) Content {
		c, err := Inspect(path)
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	if c := inspect(backing(t, 0, nil)); !c.Blank {
		t.Errorf("zeros: got %+v", c)
	}
	seen := map[string]bool{"": true}
	for _, offset := range []int64{0, MinSize / 2, MinSize - 1} {
		c := inspect(backing(t, offset, []byte{1}))
		if c.Blank || c.Metadata || seen[c.Fingerprint] {
			t.Errorf("a byte at %d: got %+v", offset, c)
		}
		seen[c.Fingerprint] = true
	}
	if c := inspect(backing(t, 0, []byte("LUKS\xba\xbe"))); c.Kind != "crypto_LUKS" {
		t.Errorf("LUKS: got %+v", c)
	}
	path := backing(t, MinSize-superblockSize+magicOffset, binary.BigEndian.AppendUint32(nil, magicUnclean))
	if c := inspect(path); !c.Metadata {
		t.Errorf("metadata: got %+v", c)
	}
	for device, blank := range map[string]bool{path: true, backing(t, MinSize/2, []byte{1}): false} {
		if c, err := InspectBody(device); c.Blank != blank || err != nil {
			t.Errorf("before the metadata: got %+v, %v; want blank = %t", c, err, blank)
		}
	}
	if err := wipe(path); err != nil || !inspect(path).Blank {
		t.Errorf("wiping: %v, %+v", err, inspect(path))
	}
}

func TestFingerprintAfterWipe(t *testing.T) {
	path := backing(t, chunk-2, []byte("data on both sides of the wiped part"))
	want, err := FingerprintAfterWipe(path)
	if err == nil {
		err = wipe(path)
	}
	if err != nil {
		t.Fatal(err)
	}
	if got, err := Inspect(path); err != nil || got.Blank || got.Fingerprint != want {
		t.Errorf("got %+v, %v; want the fingerprint %s", got, err, want)
	}
}

func TestConfigure(t *testing.T) {
	d := Device{Name: "quorate-1", Minor: 3, Backing: "/dev/vg/data", Dir: t.TempDir()}
	c := Config{
		Link: Link{Local: netip.MustParseAddrPort("[fd00::1]:7789"), Peer: netip.MustParseAddrPort("[fd00::2]:7789"), Secret: "SECRET"},
		Host: "a", SyncMiBPerSecond: 5, MinSyncMiBPerSecond: 2, FailureMarker: "/var/lib/x/failed",
	}
	for _, want := range []bool{true, false} {
		if changed, err := d.Configure(c); changed != want || err != nil {
			t.Errorf("changed: got %v, %v; want %v", changed, err, want)
		}
	}
	if link, err := d.Link(); link != c.Link || err != nil {
		t.Errorf("got %+v, %v", link, err)
	}
	text, _ := d.Render(c)
	for _, line := range []string{"usage-count no;", "protocol C;", "c-min-rate 2M;", "fencing resource-and-stonith;", `on "a" { address ipv6 [fd00::1]:7789; }`} {
		if !strings.Contains(text, line) {
			t.Errorf("%q is missing from\n%s", line, text)
		}
	}
	d.Backing = `/dev/x"; handlers {`
	if _, err := d.Configure(c); err == nil {
		t.Error("a device with a quote was accepted")
	}
}

func TestErrorsOmitTheSecret(t *testing.T) {
	got := summary("r0: Failure: (102) Local address(port) already in use.\nCommand 'drbdsetup-84 connect --shared-secret=SECRET' terminated\n")
	if strings.Contains(got, "SECRET") || !strings.Contains(got, "already in use") {
		t.Errorf("got %q", got)
	}
}

func TestTimeoutsFollowTheManual(t *testing.T) {
	option := func(name string) (value int) {
		_, rest, _ := strings.Cut(configFormat, "\t"+name+" ")
		if _, err := fmt.Sscanf(rest, "%d;", &value); err != nil {
			t.Fatal(name, err)
		}
		return value
	}
	if option("timeout") >= 10*min(option("connect-int"), option("ping-int")) {
		t.Error("timeout must be below connect-int and ping-int")
	}
	if seconds := option("timeout") * option("ko-count") / 10; seconds != 15 {
		t.Errorf("the replica has %d s for a write; the documentation says 15", seconds)
	}
}
