package standalone

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/cmd/quorate/internal/standalone/datadir"
	"github.com/quorate/quorate/cmd/quorate/internal/standalone/objects"
	"github.com/quorate/quorate/cmd/quorate/internal/standalone/server"
	"github.com/quorate/quorate/pkg/resourcetype/ipaddress"
)

const (
	heartbeatPort = 3343
	minFreeBytes  = 512 << 20
)

// checkHost returns everything that keeps this host from running an agent and the control plane.
func checkHost(ctx context.Context) error {
	installed, err := os.Stat(filepath.Join(server.LibDir, "kube-apiserver"))
	if err != nil {
		return fmt.Errorf("the package quorate is not installed: %w", err)
	}
	problems := []error{
		checkPort(ctx, "tcp", objects.APIPort), checkPort(ctx, "tcp", objects.WebhookPort),
		checkPort(ctx, "tcp", heartbeatPort), checkPort(ctx, "udp", heartbeatPort),
	}
	if _, err := os.Stat("/run/systemd/system"); err != nil {
		problems = append(problems, errors.New("this host does not run systemd, which starts the agent"))
	}
	if time.Until(installed.ModTime()) > 24*time.Hour {
		problems = append(problems, fmt.Errorf("this host's clock shows %s, before the package was built: set the clock", time.Now().Format(time.DateOnly)))
	}
	if local := datadir.Default.Local(); local.Exists() {
		problems = append(problems, fmt.Errorf("%s has the data of another cluster: `quorate reset` sets it aside", local))
	}
	return errors.Join(problems...)
}

func checkPort(ctx context.Context, network string, port int) (err error) {
	var config net.ListenConfig
	var socket io.Closer
	if address := fmt.Sprint(":", port); network == "udp" {
		socket, err = config.ListenPacket(ctx, network, address)
	} else {
		socket, err = config.Listen(ctx, network, address)
	}
	if err != nil {
		return fmt.Errorf("port %d/%s is not free; stop the program that `ss -lntup` shows for it: %w", port, network, err)
	}
	return socket.Close()
}

func checkSpace() error {
	dir := string(datadir.Default)
	if _, err := os.Stat(dir); err != nil {
		dir = filepath.Dir(dir)
	}
	var st unix.Statfs_t
	if err := unix.Statfs(dir, &st); err != nil {
		return fmt.Errorf("reading the free space of %s: %w", dir, err)
	}
	if free := st.Bavail * uint64(st.Bsize); free < minFreeBytes {
		return fmt.Errorf("%s has %d MiB free, and the control plane needs %d MiB", dir, free>>20, minFreeBytes>>20)
	}
	return nil
}

func checkAddressFree(ctx context.Context, vip hostAddress) error {
	ip := vip.prefix.Addr()
	if ipaddress.IsLocal(ip) {
		return fmt.Errorf("--address %s is in use by this host: the cluster needs an unused address of its own", ip)
	}
	answers, err := ipaddress.WhoHas(ctx, &vip.link, []netip.Addr{ip}, 500*time.Millisecond)
	if len(answers[ip]) > 0 {
		return fmt.Errorf("--address %s is in use by %s on %s: choose an unused address", ip, answers[ip][0], vip.link.Name)
	}
	return err
}
