package ipaddress

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/addressguard"
)

// realignDelay lets a network manager finish its changes, and bounds the rate of attempts.
const realignDelay = 100 * time.Millisecond

// promoteSecondaries sets the interface's promote_secondaries, as systemd does by default. Without it, the kernel
// removes all IPv4 addresses of a subnet together with the first. Netlink also works where /proc/sys is read-only.
func promoteSecondaries(link netlink.Link) error {
	const inetConf, promote = 1, 20 // IFLA_INET_CONF, IPV4_DEVCONF_PROMOTE_SECONDARIES
	header := nl.NewIfInfomsg(unix.AF_UNSPEC)
	header.Index = int32(link.Attrs().Index)
	settings := nl.NewRtAttr(unix.IFLA_AF_SPEC, nil)
	settings.AddRtAttr(unix.AF_INET, nil).AddRtAttr(inetConf, nil).AddRtAttr(promote, nl.Uint32Attr(1))
	request := nl.NewNetlinkRequest(unix.RTM_SETLINK, unix.NLM_F_ACK)
	request.AddData(header)
	request.AddData(settings)
	if _, err := request.Execute(unix.NETLINK_ROUTE, 0); err != nil && !errors.Is(err, unix.ENODEV) {
		return fmt.Errorf("setting promote_secondaries on %s: %w", link.Attrs().Name, err)
	}
	return nil
}

func (t *Type) guarded(ip netip.Addr) bool { return t.guard.State(ip) != addressguard.Unmanaged }

func (t *Type) realignSoon() {
	select {
	case t.misaligned <- struct{}{}:
	default:
	}
}

func (t *Type) keepAligned(ctx context.Context) {
	for tick.Sleep(ctx, realignDelay) == nil {
		var retry <-chan time.Time
		if t.realign() != nil {
			retry = time.After(recentFor) // the addresses keep serving meanwhile
		}
		select {
		case <-ctx.Done():
		case <-retry:
		case <-t.misaligned:
		}
	}
}

// realign gives each IPv4 address its prefix, and lists it after the host's own address. A restored address has /32, and
// so does one that an earlier release added. An address comes first if the host's own was removed and added again. The
// kernel would then send the host's own connections from it.
func (t *Type) realign() error {
	t.mu.Lock()
	all := slices.Collect(maps.Values(t.held))
	t.mu.Unlock()
	listed, err := addresses(netlink.FAMILY_V4)
	if err != nil {
		return err
	}
	var own look
	prefixes := map[netip.Addr][]netip.Prefix{}
	// precededBy counts the host's addresses that the kernel lists before a virtual IP.
	precededBy := map[netip.Addr]int{}
	for i := range listed {
		switch p, _ := prefixOf(&listed[i]); {
		case t.guarded(p.Addr()):
			prefixes[p.Addr()] = append(prefixes[p.Addr()], p)
			precededBy[p.Addr()] = len(own.nets)
		case !p.IsSingleIP():
			own.nets = append(own.nets, located{p, listed[i].LinkIndex})
		}
	}
	for _, h := range all {
		want := h.record.Address
		has := prefixes[want.Addr()]
		hostAddress := slices.IndexFunc(own.nets, func(n located) bool { return n.prefix.Masked() == want.Masked() })
		aligned := slices.Equal(has, []netip.Prefix{want}) && hostAddress < precededBy[want.Addr()]
		if len(has) > 0 && !aligned && !want.IsSingleIP() {
			err = errors.Join(err, t.addAfresh(h, &own))
		}
	}
	return err
}

// addAfresh removes an address and adds it again. A /32 stands in meanwhile, so no packet or route is lost.
func (t *Type) addAfresh(h *held, own *look) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	want := h.record.Address
	if h.released || !IsLocal(want.Addr()) {
		return nil
	}
	link, err := kernel().LinkByName(h.record.Interface)
	if err != nil {
		return err
	}
	at := own.placeOn(link, want)
	if hostAddressAway := h.subnet.IsValid() && !at.subnet.IsValid(); hostAddressAway {
		return nil
	}
	single := netip.PrefixFrom(want.Addr(), want.Addr().BitLen())
	if err := add(at, single); err != nil {
		return err
	}
	if err := removeFrom(link, netlink.Addr{IPNet: ipNet(want)}); err != nil {
		return err
	}
	if err := add(at, want); err != nil {
		return err
	}
	return removeFrom(link, netlink.Addr{IPNet: ipNet(single)})
}
