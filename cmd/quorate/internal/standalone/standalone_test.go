package standalone

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/fileformat"
	"github.com/quorate/quorate/internal/hostrecord"
	"github.com/quorate/quorate/internal/position"
	"github.com/quorate/quorate/internal/testsupport/frozen"
)

func addresses(text string) (own []hostAddress) {
	for field := range strings.FieldsSeq(text) {
		link, prefix, _ := strings.Cut(field, "=")
		own = append(own, hostAddress{net.Interface{Name: link}, netip.MustParsePrefix(prefix)})
	}
	return own
}

var host = addresses("nat=10.0.2.15/24 lan=192.0.2.11/24 lan=2001:db8::11/64 docker0=172.17.0.1/16 hb=10.1.0.1/30")

func FuzzParseAddress(f *testing.F) {
	for text, want := range map[string]string{
		"192.0.2.10": "192.0.2.10/24", "192.0.2.10/24": "192.0.2.10/24", "2001:db8::10": "2001:db8::10/64",
		"192.0.2.10/32": "omit the prefix", "192.0.2.0": "broadcast", "192.0.2.255": "broadcast",
		"198.51.100.1": "none of", "2001:db8::10%lan": "none of", "::ffff:192.0.2.10": "none of", "api.example": "not an IP", "": "not an IP",
	} {
		f.Add(text)
		if got, err := parseAddress(text, host); !strings.Contains(fmt.Sprint(got.prefix, err), want) {
			f.Errorf("%q: got %v, %v; want %q", text, got.prefix, err, want)
		}
	}
	f.Fuzz(func(t *testing.T, text string) {
		if got, err := parseAddress(text, host); err == nil && !got.prefix.Addr().IsGlobalUnicast() {
			t.Errorf("accepted %v", got.prefix)
		}
	})
}

func TestNetworks(t *testing.T) {
	vip, _ := parseAddress("192.0.2.10", host)
	networks := detectNetworks(vip, host)
	first := newNode("c", "a", networks, host, nil)
	if got := fmt.Sprint(first.Spec.Addresses); got != "[{lan 192.0.2.11} {net2 10.0.2.15} {net3 10.1.0.1}]" {
		t.Errorf("the first node has %s", got)
	}
	second := newNode("c", "b", networks, addresses("nat=10.0.2.15/24 eth1=192.0.2.12/24"), []v1alpha1.Node{*first})
	if got := fmt.Sprint(second.Spec.Addresses); got != "[{lan 192.0.2.12}]" {
		t.Errorf("the second node has %s", got)
	}
}

func TestDefaultsKeepOtherLines(t *testing.T) {
	const shipped = "# comment\nQUORATE_CLUSTER=\n#QUORATE_NODE=x\nQUORATE_ARGS=--a=b\n"
	joined := withIdentity(shipped, "prod", "a")
	if !namesCluster.MatchString(joined) || withIdentity(joined, "prod", "a") != joined || withIdentity(joined, "", "") != shipped {
		t.Errorf("got %q", joined)
	}
	for _, edited := range []string{"A=1\rQUORATE_CLUSTER=prod\rB=2\r", "A=1\r\n  QUORATE_CLUSTER = 'prod'\r\nB=2"} {
		if got := withIdentity(edited, "", ""); !namesCluster.MatchString(edited) || got != "A=1\nQUORATE_CLUSTER=\nB=2\n" {
			t.Errorf("%q: got %q", edited, got)
		}
	}
	if got := withIdentity("A=1", "prod", "a"); got != "A=1\nQUORATE_CLUSTER=prod\nQUORATE_NODE=a\n" {
		t.Errorf("got %q", got)
	}
}

func TestDiskWithDataIsRefused(t *testing.T) {
	for _, c := range []struct {
		size, at               int64
		data, formatting, want string
	}{
		{size: 0, want: "between 1 and 64 GiB"},
		{size: 1 << 30, at: 9 << 20, data: "x", want: "data at 9 MiB"},
		{size: 1 << 30, data: "XFSB", want: "data (xfs)"},
		{size: 1 << 30, data: "XFSB", formatting: "ours", want: "data (xfs)"},
		{size: 1 << 30, at: 9 << 20, data: "half formatted", formatting: "ours", want: "<nil>"},
	} {
		file, err := os.Create(filepath.Join(t.TempDir(), "disk"))
		if err != nil {
			t.Fatal(err)
		}
		file.Truncate(c.size)
		file.WriteAt([]byte(c.data), c.at)
		if err := checkContents(t.Context(), file, c.formatting); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%+v: got %v", c, err)
		}
		file.Close()
	}
}

func checkFrozen[T any](t *testing.T, name string, file durable.JSON[T], value T) {
	frozen.Each(t, "standalone/"+name, func() ([]byte, error) { return fileformat.Marshal(file.Format, value) }, func(t *testing.T, s frozen.Sample) {
		var got T
		if err := fileformat.Unmarshal(s.Bytes, file.Format, &got); err != nil {
			t.Fatal(err)
		}
		frozen.WantValues(t, s, got)
	})
}

func TestFrozenFiles(t *testing.T) {
	checkFrozen(t, "standalone.json", hostrecord.File, hostrecord.Member{
		Node: "a", Cluster: "prod", Address: host[1].prefix, Unfinished: "init", Source: "backup", Restored: true,
	})
	namespace := unstructured.Unstructured{}
	namespace.SetGroupVersionKind(savedKinds[0])
	namespace.SetName("shop")
	checkFrozen(t, "saved.json", savedFile, saved{Keys: map[string][]byte{"ca.crt": []byte("PEM")}, Objects: []unstructured.Unstructured{namespace},
		Position: position.Position{History: 1700000000, Revision: 42}})
}
