package tickle

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
)

const (
	// MaxPerAddress is the number of connections that are shared for one address.
	MaxPerAddress = 4096
	// MaxPerHost is the number of connections that a host shares for all its addresses together.
	MaxPerHost = 16384

	formatVersion = 1
)

// connection is a TCP connection of a virtual IP.
type connection struct {
	client netip.AddrPort
	// port is the local port.
	port uint16
}

func (c connection) compare(o connection) int {
	return cmp.Or(c.client.Compare(o.client), cmp.Compare(c.port, o.port))
}

// lists holds connections by virtual IP.
type lists map[netip.Addr][]connection

// limit sorts the lists, removes duplicates and applies MaxPerAddress and MaxPerHost. It returns the number of connections dropped.
func (l lists) limit() (dropped int) {
	for ip, list := range l {
		slices.SortFunc(list, connection.compare)
		l[ip] = slices.Compact(list)
	}
	// The shortest lists go first, so that busy addresses divide what the others leave.
	addresses := slices.SortedFunc(maps.Keys(l), func(a, b netip.Addr) int { return cmp.Or(len(l[a])-len(l[b]), a.Compare(b)) })
	room := MaxPerHost
	for i, ip := range addresses {
		keep := min(len(l[ip]), MaxPerAddress, room/(len(addresses)-i))
		dropped += len(l[ip]) - keep
		room -= keep
		l[ip] = l[ip][:keep]
	}
	return dropped
}

// encode writes the version, and then for each address: its length (4 or 16), the address, the number of connections (2 bytes),
// and for each connection the client's address, the client's port and the local port. Numbers are big-endian.
func (l lists) encode() []byte {
	data := []byte{formatVersion}
	for _, ip := range slices.SortedFunc(maps.Keys(l), netip.Addr.Compare) {
		data = append(append(data, byte(ip.BitLen()/8)), ip.AsSlice()...)
		data = binary.BigEndian.AppendUint16(data, uint16(len(l[ip])))
		for _, c := range l[ip] {
			data = append(data, c.client.Addr().AsSlice()...)
			data = binary.BigEndian.AppendUint16(data, c.client.Port())
			data = binary.BigEndian.AppendUint16(data, c.port)
		}
	}
	return data
}

var errTruncated = errors.New("the message is truncated")

func decode(data []byte) (lists, error) {
	if len(data) == 0 {
		return nil, errTruncated
	}
	if data[0] != formatVersion {
		return nil, fmt.Errorf("the message has format version %d, and this agent reads version %d", data[0], formatVersion)
	}
	l, total := lists{}, 0
	for data = data[1:]; len(data) > 0; {
		size := int(data[0])
		if size != 4 && size != 16 {
			return nil, fmt.Errorf("the message has an address of %d bytes", size)
		}
		if len(data) < 1+size+2 {
			return nil, errTruncated
		}
		ip, _ := netip.AddrFromSlice(data[1 : 1+size])
		count := int(binary.BigEndian.Uint16(data[1+size:]))
		data = data[1+size+2:]
		if total += count; count > MaxPerAddress || total > MaxPerHost {
			return nil, errors.New("the message has too many connections")
		}
		if len(data) < count*(size+4) {
			return nil, errTruncated
		}
		list := make([]connection, count)
		for i := range list {
			client, _ := netip.AddrFromSlice(data[:size])
			list[i] = connection{netip.AddrPortFrom(client, binary.BigEndian.Uint16(data[size:])), binary.BigEndian.Uint16(data[size+2:])}
			data = data[size+4:]
		}
		l[ip] = list
	}
	return l, nil
}
