package ipaddress

import (
	"errors"
	"net"
	"net/netip"
	"slices"
)

// Prober is WhoHas for a caller that asks periodically. It keeps its sockets open and never waits.
type Prober struct {
	ifi      net.Interface
	voice    *voice
	families []probedFamily
}

type probedFamily struct {
	source netip.Addr
	tap    *tap
}

// NewProber prepares to ask the targets from the host's own address. Targets of the other family are asked from
// another address of the interface, if it has one. An interface without a link layer gets no answers.
func NewProber(ifi net.Interface, own netip.Addr, targets []netip.Addr) (*Prober, error) {
	v, err := ownVoice()
	if err != nil {
		return nil, err
	}
	p := &Prober{ifi: ifi, voice: v}
	for _, v4 := range []bool{true, false} {
		family := slices.DeleteFunc(slices.Clone(targets), func(ip netip.Addr) bool { return ip.Is4() != v4 })
		if len(family) == 0 || !hasWire(&ifi) {
			continue
		}
		f := probedFamily{source: own}
		if own.Is4() != v4 {
			if f.source, err = sourceOf(&ifi, family[0]); err != nil {
				continue
			}
		}
		if f.tap, err = openTap(ifi.Index, family); err != nil {
			p.Close()
			return nil, err
		}
		p.families = append(p.families, f)
	}
	return p, nil
}

// Ask sends one request to each of the given targets.
func (p *Prober) Ask(targets []netip.Addr) (err error) {
	for _, f := range p.families {
		for _, ip := range targets {
			if ip.Is4() == f.source.Is4() {
				err = errors.Join(err, p.voice.send(&p.ifi, question(p.ifi.HardwareAddr, f.source, ip)))
			}
		}
	}
	return err
}

// Answers returns the targets that have answered this host since the last call.
func (p *Prober) Answers() []netip.Addr {
	var found []netip.Addr
	for _, f := range p.families {
		f.tap.drain(func(frame []byte) {
			if ip, mac := answer(frame, p.ifi.HardwareAddr, f.source); mac != nil && !slices.Contains(found, ip) {
				found = append(found, ip)
			}
		})
	}
	return found
}

// Close releases the sockets.
func (p *Prober) Close() {
	for _, f := range p.families {
		f.tap.close()
	}
}
