package netrepair

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/userdata"
	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

const newSet = unix.NFNL_SUBSYS_NFTABLES<<8 | unix.NFT_MSG_NEWSET

// The numbers with which nft stores `typeof` expressions in a set's user data. The kernel ignores them.
const (
	payloadExpression, numgenExpression = 7, 23
	ip4Header, ip4Destination           = 12, 12
	ip6Header, ip6Destination           = 13, 9
)

// declareIntegerKey returns the payload of a message, with a `typeof` declaration added if it creates a set with integer keys. nft has no
// other syntax for such a set, so it could not load a saved ruleset that contains one.
func declareIntegerKey(m netlink.Message) ([]byte, error) {
	is := func(kind uint16, t nftables.SetDatatype) bool {
		return slices.Equal(attribute(m.Data, headerSize, kind), binary.BigEndian.AppendUint32(nil, t.GetNFTMagic()))
	}
	if m.Header.Type != newSet || !is(unix.NFTA_SET_KEY_TYPE, nftables.TypeInteger) {
		return m.Data, nil
	}
	data := attribute(m.Data, headerSize, unix.NFTA_SET_USERDATA)
	data = userdata.Append(data, userdata.NFTNL_UDATA_SET_KEY_TYPEOF, expression(numgenExpression, unix.NFT_NG_INCREMENTAL, math.MaxInt32, 0))
	switch {
	case is(unix.NFTA_SET_DATA_TYPE, nftables.TypeIPAddr):
		data = userdata.Append(data, userdata.NFTNL_UDATA_SET_DATA_TYPEOF, expression(payloadExpression, ip4Header, ip4Destination))
	case is(unix.NFTA_SET_DATA_TYPE, nftables.TypeIP6Addr):
		data = userdata.Append(data, userdata.NFTNL_UDATA_SET_DATA_TYPEOF, expression(payloadExpression, ip6Header, ip6Destination))
	}
	attributes, err := netlink.UnmarshalAttributes(m.Data[headerSize:])
	if err != nil {
		return nil, err
	}
	attributes = slices.DeleteFunc(attributes, func(a netlink.Attribute) bool { return a.Type == unix.NFTA_SET_USERDATA })
	raw, err := netlink.MarshalAttributes(append(attributes, netlink.Attribute{Type: unix.NFTA_SET_USERDATA, Data: data}))
	return slices.Concat(m.Data[:headerSize], raw), err
}

func expression(kind uint32, fields ...uint32) []byte {
	var nested []byte
	for i, field := range fields {
		nested = userdata.AppendUint32(nested, userdata.Type(i), field)
	}
	return userdata.Append(userdata.AppendUint32(nil, 0, kind), 1, nested)
}
