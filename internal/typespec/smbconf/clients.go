package smbconf

import (
	"fmt"
	"net/netip"
	"regexp"
	"strings"
)

// Kind is what an entry of clients or administrators names.
type Kind int

// Kinds of clients.
const (
	Network Kind = iota
	User
	Group
	// DomainAccount is a user or a group of a domain.
	DomainAccount
)

// Client is an entry of clients or administrators.
type Client struct {
	Kind Kind
	// Name is a local account in lower case and without @, or DOMAIN\name. It is empty for a Network.
	Name   string
	Prefix netip.Prefix
}

var (
	domainName = regexp.MustCompile(`^[A-Za-z0-9][-A-Za-z0-9_.]*$`)
	// addressLike matches mistyped addresses, which must not pass as user names.
	addressLike = regexp.MustCompile(`[:/]|^[0-9]+\.[0-9.]*$`)
)

// ParseClient reads an address, a CIDR, a user, @group or DOMAIN\name.
func ParseClient(text string) (Client, error) {
	if addressLike.MatchString(text) {
		return parseNetwork(text)
	}
	if domain, name, found := strings.Cut(text, `\`); found {
		if !domainName.MatchString(domain) {
			return Client{}, fmt.Errorf(`%q does not start with the name of a domain: write DOMAIN\name`, text)
		}
		return Client{Kind: DomainAccount, Name: text}, checkFileName(name, forbiddenInName+"@")
	}
	if group, found := strings.CutPrefix(text, "@"); found {
		return Client{Kind: Group, Name: strings.ToLower(group)}, checkAccount(group)
	}
	return Client{Kind: User, Name: strings.ToLower(text)}, checkAccount(text)
}

func parseNetwork(text string) (Client, error) {
	prefix, err := netip.ParsePrefix(text)
	if addr, addrErr := netip.ParseAddr(text); addrErr == nil && addr.Zone() == "" {
		prefix, err = addr.Unmap().Prefix(addr.Unmap().BitLen())
	}
	if err != nil || prefix.Addr().Is4In6() {
		return Client{}, fmt.Errorf("%q is neither an address nor a CIDR such as 192.168.7.0/24", text)
	}
	return Client{Kind: Network, Prefix: prefix.Masked()}, nil
}
