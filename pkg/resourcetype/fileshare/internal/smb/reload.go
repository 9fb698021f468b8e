package smb

import (
	"context"
	"reflect"
	"slices"

	"github.com/quorate/quorate/internal/typespec/smbconf"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
)

// maxNamedChecks is the number of shares above which one message for all shares replaces one message for each.
const maxNamedChecks = 8

// changes are the names of the shares whose open connections a reload affects.
type changes struct {
	removed []string
	// edited shares have new settings, which may deny access to a connected user.
	edited []string
	// replaced shares have a new directory, or have lost an administrator, who would stay root on an open connection.
	replaced []string
}

// served is an export and the share that it belongs to.
type served struct {
	backend.Export
	share *backend.Share
}

func exportsByKey(shares []backend.Share) map[string]served {
	exports := map[string]served{}
	for i := range shares {
		for _, export := range shares[i].Exports {
			exports[smbconf.Key(export.Name)] = served{export, &shares[i]}
		}
	}
	return exports
}

func compare(before, after []backend.Share) changes {
	var c changes
	exports := exportsByKey(after)
	for i := range before {
		for _, old := range before[i].Exports {
			switch now, found := exports[smbconf.Key(old.Name)]; {
			case !found:
				c.removed = append(c.removed, old.Name)
			case now.Path != old.Path || now.Handle != old.Handle || losesAdministrator(&before[i], now.share), needsReconnect(&before[i], now.share):
				c.replaced = append(c.replaced, old.Name)
			case !reflect.DeepEqual(&now.share.Spec, &before[i].Spec):
				c.edited = append(c.edited, old.Name)
			}
		}
	}
	return c
}

// needsReconnect reports a change of the settings that smbd reads only when a client connects.
func needsReconnect(before, after *backend.Share) bool {
	old, now := smbconf.Options(&before.Spec), smbconf.Options(&after.Spec)
	return old.ForceUser != now.ForceUser || modules(&old) != modules(&now)
}

func losesAdministrator(before, after *backend.Share) bool {
	remaining := smbconf.Options(&after.Spec).Administrators
	return slices.ContainsFunc(smbconf.Options(&before.Spec).Administrators, func(name string) bool { return !slices.Contains(remaining, name) })
}

// reload makes every process of smbd read the configuration, and closes the connections that it no longer allows. smbd reads the
// configuration for each new connection if the file has changed, so that is in effect even before the messages arrive.
func reload(ctx context.Context, srv *backend.Server, c changes) error {
	if err := control(ctx, srv, "reload-config"); err != nil {
		return err
	}
	check := slices.Concat(c.removed, c.edited)
	if len(check) > maxNamedChecks {
		check = []string{"*"}
	}
	for _, name := range check {
		// This closes only connections whose user has lost access, or has other access than before.
		if err := control(ctx, srv, "close-denied-share", name); err != nil {
			return err
		}
	}
	for _, name := range c.replaced {
		if err := control(ctx, srv, "close-share", name); err != nil {
			return err
		}
	}
	// The messages have no reply. A server that hangs must not appear to have obeyed, or its shares could fail and restart in turn
	// without the server ever being killed.
	if addr, err := probeAddress(srv); err == nil {
		return probeServer(ctx, addr)
	}
	return nil
}
