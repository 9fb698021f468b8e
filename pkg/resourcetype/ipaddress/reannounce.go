package ipaddress

import (
	"context"
	"fmt"
	"time"

	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/addressguard"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// Reannounce implements resourcetype.Reannouncer. Switches and clients may have forgotten the address during the blackout.
func (t *Type) Reannounce(ctx context.Context, inst *resourcetype.Instance) error {
	r, link, err := linkOf(inst)
	if err != nil {
		return err
	}
	ip, ifi := r.Address.Addr(), interfaceOf(link)
	ctx, cancel := context.WithTimeout(ctx, serveWait)
	defer cancel()
	for t.guard.State(ip) != addressguard.Leased {
		if tick.Sleep(ctx, time.Millisecond) != nil {
			return fmt.Errorf("address %s has no lease: %w", ip, ctx.Err())
		}
	}
	if !hasWire(ifi) {
		return nil
	}
	v, err := ownVoice()
	if err != nil {
		return err
	}
	if err := t.mayAnnounce(inst, ip); err != nil {
		return err
	}
	return (&Announcer{voice: v, ifi: ifi, ip: ip, mac: ifi.HardwareAddr, timing: t.timing}).Announce()
}
