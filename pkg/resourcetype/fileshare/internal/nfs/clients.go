package nfs

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/typespec/nfsconf"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
)

const lookupTimeout = 3 * time.Second

// The addresses of clients that are given by name are kept on the disk, so that a failover does not depend on DNS.
func hostPath(stateDir, host string) string { return filepath.Join(stateDir, "hosts", host) }

func knownAddresses(stateDir, host string) (networks []netip.Prefix) {
	raw, _ := os.ReadFile(hostPath(stateDir, host)) // a name without a file is not known yet
	for field := range strings.FieldsSeq(string(raw)) {
		if network, err := netip.ParsePrefix(field); err == nil {
			networks = append(networks, network)
		}
	}
	return networks
}

// accessOf returns the share's clients with their networks. Prepare has refused those that do not parse.
func accessOf(stateDir string, spec *v1alpha1.FileShare) []access {
	var list []access
	for _, c := range spec.Clients {
		switch client, err := nfsconf.ParseClient(c.Client); {
		case err != nil:
		case client.Host != "":
			list = append(list, access{c, knownAddresses(stateDir, client.Host)})
		default:
			list = append(list, access{c, []netip.Prefix{client.Network}})
		}
	}
	return list
}

func hostsOf(spec *v1alpha1.FileShare) (hosts []string) {
	for _, c := range spec.Clients {
		if client, err := nfsconf.ParseClient(c.Client); err == nil && client.Host != "" {
			hosts = append(hosts, client.Host)
		}
	}
	return hosts
}

// resolveNew looks up the names that are not known yet. A name that is left out could give its host the rights of a later entry.
func resolveNew(ctx context.Context, stateDir string, spec *v1alpha1.FileShare) error {
	for _, host := range hostsOf(spec) {
		if len(knownAddresses(stateDir, host)) == 0 {
			if _, err := resolve(ctx, stateDir, host); err != nil {
				return fmt.Errorf("fileShare.clients: %w: correct the name, or use an address", err)
			}
		}
	}
	return nil
}

// resolveAgain follows changes in DNS.
func resolveAgain(ctx context.Context, stateDir string, spec *v1alpha1.FileShare) error {
	var errs []error
	for _, host := range hostsOf(spec) {
		switch changed, err := resolve(ctx, stateDir, host); {
		case err != nil:
			errs = append(errs, fmt.Errorf("client %s keeps its last known addresses: %w", host, err))
		case changed:
			errs = append(errs, backend.ErrOutdated)
		}
	}
	return errors.Join(errs...)
}

func resolve(ctx context.Context, stateDir, host string) (changed bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	addresses, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	if err != nil {
		return false, err
	}
	var lines []string
	for _, a := range addresses {
		lines = append(lines, netip.PrefixFrom(a.Unmap(), a.Unmap().BitLen()).String()+"\n")
	}
	slices.Sort(lines)
	path, text := hostPath(stateDir, host), strings.Join(slices.Compact(lines), "")
	if known, _ := os.ReadFile(path); string(known) == text {
		return false, nil
	}
	if err := makeSubdirectory(filepath.Dir(path)); err != nil {
		return false, err
	}
	return true, durable.Replace(path, []byte(text), 0o600)
}
