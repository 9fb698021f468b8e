package drbd

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/outside"
)

// Link is the network configuration of a device.
type Link struct {
	Local  netip.AddrPort `json:"local"`
	Peer   netip.AddrPort `json:"peer"`
	Secret string         `json:"secret"`
}

// Complete reports whether both addresses are known.
func (l Link) Complete() bool { return l.Local.IsValid() && l.Peer.IsValid() }

// Config is the configuration of a device, beyond what identifies it.
type Config struct {
	Link
	// Host is the kernel's host name, by which drbdadm finds its section.
	Host             string
	SyncMiBPerSecond int32
	// MinSyncMiBPerSecond is the rate to which DRBD slows a synchronisation while applications use the disk.
	MinSyncMiBPerSecond int32
	// FailureMarker is a file that DRBD creates if the backing device fails while the peer can go on without it.
	FailureMarker string
	// GuardResync makes each resynchronisation of this copy depend on a call of AllowResync.
	GuardResync bool
}

// The kernel runs the handlers through drbdadm, also while the agent is dead.
//
// With resource-and-stonith, a primary that loses its peer freezes I/O and calls fence-peer. Exit code 4 (peer is outdated) resumes
// I/O, and exit code 1 leaves it frozen. drbdadm limits a handler to 255 characters.
//
// If before-resync-target fails, DRBD disconnects before it changes any data.
//
// drbd.conf(5) requires timeout, in tenths of a second, to be below connect-int and ping-int. The peer may take
// ko-count times that long for a write.
const configFormat = `# Written by quorate-agent, which overwrites any change.
global {
	usage-count no;
	disable-ip-verification;
}
resource %[1]s {
	handlers {
		fence-peer "test -e %[2]s && exit 4; exit 1";
		local-io-error "grep -q '^ *%[3]d: .* ds:[A-Za-z]*/UpToDate' /proc/drbd && cd %[5]s && touch %[4]s && sync %[4]s .";
		before-resync-target "%[13]s";
	}
	disk {
		fencing resource-and-stonith;
		on-io-error call-local-io-error;
		c-max-rate %[6]dM;
		c-min-rate %[12]dM;
		c-fill-target 1M;
	}
	net {
		protocol C;
		cram-hmac-alg sha256;
		shared-secret "%[7]s";
		after-sb-0pri disconnect;
		after-sb-1pri disconnect;
		after-sb-2pri disconnect;
		rr-conflict disconnect;
		connect-int 2;
		ping-int 1;
		ping-timeout 20;
		timeout 9;
		ko-count 17;
	}
	device minor %[3]d;
	disk "%[8]s";
	meta-disk internal;
	on "%[9]s" { address %[10]s; }
	on "peer-of-%[9]s" { address %[11]s; }
}
`

// plain matches text that means nothing special to drbd.conf or to the shell.
var plain = regexp.MustCompile(`^[A-Za-z0-9/_.:+@=,-]+$`)

// Render returns the device's drbd.conf.
func (d Device) Render(c Config) (string, error) {
	for _, text := range []string{d.Name, d.Dir, d.Backing, c.FailureMarker, c.Host} {
		if !plain.MatchString(text) {
			return "", fmt.Errorf("%q cannot be written to a DRBD configuration: use only letters, digits and /_.:+@=,-", text)
		}
	}
	if !plain.MatchString(c.Secret) {
		return "", errors.New("the shared secret is malformed")
	}
	if !c.Complete() { // drbdadm requires two addresses even to attach a disk
		c.Local, c.Peer = netip.MustParseAddrPort("127.0.0.1:1"), netip.MustParseAddrPort("127.0.0.1:2")
	}
	beforeResync := "true"
	if c.GuardResync {
		beforeResync = "rm " + d.file("resync")
	}
	return fmt.Sprintf(configFormat, d.Name, d.file("alone"), d.Minor, filepath.Base(c.FailureMarker), filepath.Dir(c.FailureMarker),
		c.SyncMiBPerSecond, c.Secret, d.Backing, c.Host, endpoint(c.Local, " "), endpoint(c.Peer, " "), c.MinSyncMiBPerSecond,
		beforeResync), nil
}

func endpoint(a netip.AddrPort, separator string) string {
	family := "ipv6"
	if a.Addr().Is4() {
		family = "ipv4"
	}
	return strings.Join([]string{family, a.String()}, separator)
}

func (d Device) file(extension string) string { return filepath.Join(d.Dir, d.Name+"."+extension) }

// Link returns the link that Configure wrote last; the zero value if there is none.
func (d Device) Link() (Link, error) {
	var l Link
	raw, err := outside.ReadFile(d.file("link"))
	if errors.Is(err, os.ErrNotExist) {
		return l, nil
	}
	if err == nil {
		err = json.Unmarshal(raw, &l)
	}
	return l, err
}

// Configure writes the configuration, and reports whether it has changed. The device must be disconnected before its addresses change.
func (d Device) Configure(c Config) (changed bool, err error) {
	text, err := d.Render(c)
	if err != nil {
		return false, err
	}
	if old, _ := outside.ReadFile(d.file("conf")); string(old) == text {
		return false, nil
	}
	link, err := json.Marshal(c.Link)
	if err == nil {
		err = replace(d.file("link"), link)
	}
	if err == nil {
		err = replace(d.file("conf"), []byte(text))
	}
	return true, err
}

func replace(path string, content []byte) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	return durable.ReplaceVolatile(path, content, 0o600)
}

// AllowAlone sets whether the device may be promoted, and may go on writing, without its peer. It does not resume frozen I/O.
func (d Device) AllowAlone(allow bool) error {
	if !allow {
		return remove(d.file("alone"))
	}
	if d.aloneAllowed() {
		return nil
	}
	return replace(d.file("alone"), nil)
}

func (d Device) aloneAllowed() bool {
	_, err := outside.Stat(d.file("alone"))
	return err == nil
}

// AllowResync sets whether the peer may overwrite this copy once.
func (d Device) AllowResync(allow bool) error {
	if !allow {
		return remove(d.file("resync"))
	}
	return replace(d.file("resync"), nil)
}

// Forget removes the files of a device that is down.
func (d Device) Forget() error {
	return errors.Join(d.AllowResync(false), remove(d.file("alone")), remove(d.file("conf")), remove(d.file("link")))
}

func remove(path string) error {
	if err := outside.Remove(path); !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}
