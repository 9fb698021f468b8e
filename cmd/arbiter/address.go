package main

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"regexp"
	"strconv"
	"strings"
)

var (
	hostName = regexp.MustCompile(`^[A-Za-z0-9][-A-Za-z0-9.]*$`)
	// defaultRoute finds the interface in /proc/net/route.
	defaultRoute = regexp.MustCompile(`(?m)^(\S+)\t00000000\t`)
)

// advertised completes the value of --address to HOST:PORT.
func advertised(address string) (string, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		host, port = strings.Trim(address, "[]"), defaultPort
	}
	if host == "" {
		if host, err = mainAddress(); err != nil {
			return "", err
		}
	}
	number, err := strconv.ParseUint(port, 10, 16)
	validHost := net.ParseIP(host) != nil || hostName.MatchString(host)
	if err != nil || number == 0 || !validHost {
		return "", fmt.Errorf("--address %q must be a host name or IP address, with an optional port from 1 to 65535", address)
	}
	return net.JoinHostPort(host, port), nil
}

// mainAddress returns the first address of the default route's interface, or else of the machine.
func mainAddress() (string, error) {
	addresses, err := net.InterfaceAddrs()
	if err != nil {
		return "", fmt.Errorf("listing this machine's addresses: %w; give one with --address", err)
	}
	for _, a := range append(defaultRouteAddresses(), addresses...) {
		if prefix, err := netip.ParsePrefix(a.String()); err == nil && prefix.Addr().IsGlobalUnicast() {
			return prefix.Addr().String(), nil
		}
	}
	return "", errors.New("this machine has no address that other hosts can reach; give one with --address")
}

// defaultRouteAddresses returns nothing if the default route is unknown.
func defaultRouteAddresses() []net.Addr {
	routes, _ := os.ReadFile("/proc/net/route")
	route := defaultRoute.FindSubmatch(routes)
	if route == nil {
		return nil
	}
	link, err := net.InterfaceByName(string(route[1]))
	if err != nil {
		return nil
	}
	addresses, _ := link.Addrs()
	return addresses
}
