package bridgeport

import (
	"bytes"
	"net"
	"os/exec"
	"testing"
	"time"

	"github.com/mdlayher/packet"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/pkg/addressguard/netpair"
)

func TestMain(m *testing.M) { netpair.Main(m) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func shell(t *testing.T, script string) {
	t.Helper()
	if out, err := exec.Command("sh", "-ec", script).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v: %s", script, err, out)
	}
}

// The bridge last saw the guest on its uplink q0, behind which the peer is the switch.
func TestAnnounce(t *testing.T) {
	need.Test(t, need.Network, need.Programs("ip", "bridge"))
	pair := netpair.New(t)
	mac := net.HardwareAddr{0x52, 0x54, 0, 1, 2, 3}
	shell(t, `ip link add br0 up type bridge; ip link add tap0 type veth peer name guest
		ip link set guest up; ip link set tap0 up master br0; ip link set q0 master br0
		for i in $(seq 100); do [ "$(bridge link | grep -c forwarding)" = 2 ] && break; sleep 0.05; done
		bridge fdb add 52:54:00:01:02:03 dev q0 master dynamic`)
	defer shell(t, "ip link delete br0; ip link delete tap0")
	var wire *packet.Conn
	must(t, pair.In(func() (err error) {
		wire, err = packet.Listen(&net.Interface{Index: pair.PeerLink.Attrs().Index}, packet.Raw, unix.ETH_P_RARP, nil)
		return err
	}))
	defer wire.Close()

	must(t, Announce("tap0", mac))
	shell(t, "bridge fdb show dev tap0 dynamic | grep 52:54:00:01:02:03")
	frame := make([]byte, 100)
	must(t, wire.SetReadDeadline(time.Now().Add(10*time.Second)))
	_, _, err := wire.ReadFrom(frame)
	must(t, err)
	if !bytes.Equal(frame[6:12], mac) {
		t.Errorf("the switch has received %x", frame)
	}
	if Announce("guest", mac) == nil {
		t.Error("an interface without a bridge was accepted")
	}
}
