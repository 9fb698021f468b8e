// Package nfsconf checks the settings of an NFS share. Validation and the agent apply the same rules.
package nfsconf

import (
	"errors"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
)

// longestPrefix is the largest prefix length that Ganesha's configuration can express.
const longestPrefix = 99

// longestName is the longest name that NFS clients can look up, in bytes.
const longestName = 255

// hostName requires a letter in the last label, so that a mistyped address is not taken for a name.
var hostName = regexp.MustCompile(`^([a-z0-9]([-a-z0-9]*[a-z0-9])?\.)*[a-z]([-a-z0-9]*[a-z0-9])?\.?$`)

// Client is an entry of a share's clients: either a network or a host name.
type Client struct {
	Network netip.Prefix
	Host    string
}

// ParseClient reads an address, a CIDR or a host name.
func ParseClient(text string) (Client, error) {
	if address, err := netip.ParseAddr(text); err == nil && address.Zone() == "" {
		address = address.Unmap()
		return Client{Network: netip.PrefixFrom(address, address.BitLen())}, nil
	}
	if network, err := netip.ParsePrefix(text); err == nil && !network.Addr().Is4In6() {
		if network.Bits() > longestPrefix && !network.IsSingleIP() {
			return Client{}, fmt.Errorf("NFS-Ganesha cannot read prefix lengths from %d to 127: list the addresses of %s", longestPrefix+1, text)
		}
		return Client{Network: network.Masked()}, nil
	}
	if name := strings.ToLower(text); hostName.MatchString(name) {
		return Client{Host: name}, nil
	}
	return Client{}, fmt.Errorf("%q is not an address, a CIDR or a host name: write, for example, 192.0.2.7, 192.0.2.0/24 or app.example.com", text)
}

// SyncsDirectories reports whether mount options make changes of directories durable at once.
func SyncsDirectories(options []string) bool {
	return slices.ContainsFunc(options, func(o string) bool { return o == "dirsync" || o == "sync" || o == "wsync" })
}

// Check returns the first field, relative to fileShare, that an NFS server cannot use.
func Check(share *v1alpha1.FileShare) (field string, err error) {
	if strings.HasSuffix(share.Path, `\`) { // Ganesha would read on past the closing quote
		return "path", errors.New("NFS-Ganesha cannot read a path that ends in a backslash: rename the directory")
	}
	if len(share.ShareName) > longestName {
		return "shareName", fmt.Errorf("an NFS name has at most %d bytes in UTF-8: choose a shorter one", longestName)
	}
	for i, c := range share.Clients {
		if _, err := ParseClient(c.Client); err != nil {
			return fmt.Sprintf("clients[%d].client", i), err
		}
	}
	return "", nil
}
