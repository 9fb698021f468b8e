package smb

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/timing"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/internal/fileserver"
	"github.com/quorate/quorate/test/lab"
)

// TestValidateNamesTheHostsOwnServer starts smbd as the distribution does, on all addresses of the standby host.
func TestValidateNamesTheHostsOwnServer(t *testing.T) {
	const standby, dir = "node-c", "/run/own-smbd"
	c := bed.Begin(t)
	c.Host(standby).Run(`mkdir "$1"; cd "$1"; echo '[global]' >smb.conf
		for key in 'private dir' 'ncalrpc dir' 'state directory' 'cache directory' 'lock directory' 'pid directory'; do echo "$key = $1"; done >>smb.conf
		smbd -s "$1/smb.conf" -l "$1" </dev/null >/dev/null 2>&1`, dir)
	await := func(reported bool) {
		t.Helper()
		c.Await(fmt.Sprint("validate reports the port: ", reported), func(context.Context) (bool, string, error) {
			out, _ := c.TryQuorate("validate")
			found := strings.Contains(out, ":445") && strings.Contains(out, standby)
			return found == reported, out, nil
		})
	}
	await(true)
	c.Host(standby).Run(`kill $(cat "$1/smbd.pid")`, dir)
	await(false)
}

func TestSessionSurvivesABlackout(t *testing.T) {
	c := bed.Begin(t)
	connected := connect(c, alice, files, "docs", "docs")
	owner := c.Owner(files.Name)
	freezes := func() int {
		return strings.Count(c.ReadFile(c.LogFile(owner, "agent")), "All groups are frozen or stopped")
	}
	before := freezes()
	for _, host := range c.Hosts[1:] {
		c.Must(c.Cut(c.Ctx, lab.Link{A: host, B: "all"}))
	}
	c.Await(owner+" has frozen its groups", func(context.Context) (bool, string, error) {
		return freezes() > before, "", nil
	})
	c.Must(c.HealAll(c.Ctx))
	c.Within(fileserver.Timeout).AwaitUp(c.Hosts...)
	connected.works(c)
}

// TestSessionSurvivesAStoragePause stops the array for longer than a health check waits, while a client's request is in progress.
func TestSessionSurvivesAStoragePause(t *testing.T) {
	const pause = timing.ShareProbeTimeout + e2etest.Allowance
	c := bed.Begin(t)
	r := newShare(files, "paused", nil)
	r.Spec.LooksAliveInterval, r.Spec.IsAliveInterval = everySecond, everySecond
	c.Must(servers.Add(c.Ctx, r))
	connected := connect(c, alice, files, "paused", "paused")
	for _, host := range files.Owners {
		c.Must(c.DiskHang(c.Ctx, host, files.Disk))
	}
	_, err := fmt.Fprintln(connected.input, "mkdir during")
	c.Must(err)
	time.Sleep(pause)
	for _, host := range files.Owners {
		c.Must(c.DiskHeal(c.Ctx, host, files.Disk))
	}
	connected.works(c)
	onDisk(c, files, "test -d paused/during")
}

func TestValidateNamesAnOldSamba(t *testing.T) {
	c := bed.Begin(t)
	standby := c.Host("node-c")
	await := func(reported bool) {
		t.Helper()
		c.Await(fmt.Sprint("validate reports the version: ", reported), func(context.Context) (bool, string, error) {
			out, _ := c.TryQuorate("validate")
			return strings.Contains(out, "Samba 4.13") == reported, out, nil
		})
	}
	standby.Run(`printf '#!/bin/sh\necho Version 4.13.13-Debian' >/tmp/old-smbd; chmod +x /tmp/old-smbd; mount --bind /tmp/old-smbd /usr/sbin/smbd`)
	await(true)
	standby.Run("umount --lazy /usr/sbin/smbd")
	await(false)
}
