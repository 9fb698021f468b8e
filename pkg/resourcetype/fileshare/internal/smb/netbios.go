package smb

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/internal/typespec/smbconf"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
)

const (
	// netBIOSFile is the configuration of nmbd. It exists only if the server was started with nmbd, and has the time of that start.
	netBIOSFile = "nmbd.conf"
	// claimTime is how long nmbd may take to claim its name. It first waits some seconds for other machines to object.
	claimTime = 15 * time.Second
)

func netBIOSPath(srv *backend.Server) string { return filepath.Join(srv.RunDir, netBIOSFile) }

func netBIOSOf(share *backend.Share) *v1alpha1.NetBIOS { return smbconf.Options(&share.Spec).NetBIOS }

func missingForNetBIOS(spec *v1alpha1.FileShare) []resourcetype.Problem {
	if spec == nil || smbconf.Options(spec).NetBIOS == nil {
		return nil
	}
	var missing []resourcetype.Problem
	for _, part := range []struct{ name, packages string }{{"nmbd", "samba"}, {"nmblookup", "samba-common-bin (RHEL: samba-client)"}} {
		if findProgram(part.name) == "" {
			missing = append(missing, resourcetype.Problem{
				Reason: resourcetype.ReasonToolMissing, Object: part.name,
				Message: fmt.Sprintf("smb.netBIOS needs %s, which this host lacks: install the package %s", part.name, part.packages),
			})
		}
	}
	return missing
}

// winsServers returns the WINS servers of all shares, and whether any share asks for NetBIOS.
func winsServers(srv *backend.Server) (servers []string, wanted bool) {
	for i := range srv.Shares {
		if options := netBIOSOf(&srv.Shares[i]); options != nil {
			wanted = true
			servers = append(servers, options.WINSServers...)
		}
	}
	return sortedSet(servers), wanted
}

// netBIOSConfig returns the configuration of nmbd, or "" if the server needs none.
func netBIOSConfig(srv *backend.Server, run *runState) string {
	servers, wanted := winsServers(srv)
	if !wanted || !slices.ContainsFunc(run.Addresses, netip.Addr.Is4) {
		return ""
	}
	// nmbd registers with one server of each tag.
	var tagged []string
	for i, server := range servers {
		tagged = append(tagged, fmt.Sprintf("wins%d:%s", i, server))
	}
	return section("global", []setting{
		{"include", filepath.Join(srv.RunDir, controlFile)},
		{"netbios name", netbiosName(srv)},
		{"interfaces", strings.Join(withSubnets(run.Addresses), " ")},
		{"disable netbios", "no"},
		{"wins server", strings.Join(tagged, " ")},
		{"local master", "no"}, // a master browser must serve its list over SMB1
		{"nmbd:socket dir", filepath.Join(srv.RunDir, "nmbd")},
	})
}

// withSubnets returns the IPv4 addresses with the prefix lengths of their subnets. A virtual IP in one of the host's subnets may be
// a /32, from which nmbd cannot derive the broadcast address.
func withSubnets(addresses []netip.Addr) []string {
	local, _ := net.InterfaceAddrs() // without them, checkNetBIOS reports that broadcasts are not answered
	var prefixes []string
	for _, address := range addresses {
		bits := address.BitLen()
		for _, other := range local {
			if subnet, err := netip.ParsePrefix(other.String()); err == nil && subnet.Contains(address) {
				bits = min(bits, subnet.Bits())
			}
		}
		if address.Is4() {
			prefixes = append(prefixes, netip.PrefixFrom(address, bits).String())
		}
	}
	return prefixes
}

// claimWhenFree becomes nmbd once no other machine answers to the name. Left to itself, nmbd registers with WINS even if the name
// is in use, and never retries a refused claim. The wait is a process of the server, so it delays no failover and outlives the agent.
const claimWhenFree = `
lookup() { nmblookup -s "$CONFIG" "$@" "$NAME#20" | sed -n 's/ .*<20>$//p'; }
taken() {
	for address in $(lookup; for server in $WINS; do lookup --recursion -U "$server"; done); do
		case " $OWN" in *" $address/"*) continue ;; esac
		[ -n "$(lookup -U "$address")" ] && return 0 # a stale WINS record does not count
	done
	return 1
}
while taken; do sleep 10; done
exec "$0" --foreground --no-process-group -s "$CONFIG"`

// startNetBIOS starts nmbd, and does not wait until it has claimed the name.
func startNetBIOS(srv *backend.Server, run *runState) error {
	config := netBIOSConfig(srv, run)
	if err := os.RemoveAll(netBIOSPath(srv)); err != nil || config == "" {
		return err
	}
	if err := writeVolatile(netBIOSPath(srv), config); err != nil {
		return err
	}
	servers, _ := winsServers(srv)
	return spawn(srv, []string{"/bin/sh", "-c", claimWhenFree, findProgram("nmbd")}, []string{
		"CONFIG=" + netBIOSPath(srv),
		"NAME=" + netbiosName(srv),
		"WINS=" + strings.Join(servers, " "),
		"OWN=" + strings.Join(withSubnets(run.Addresses), " "),
	})
}

// restartForNetBIOS returns backend.ErrRestart if a new or edited share needs other NetBIOS settings. A share that goes offline
// does not interrupt the others.
func restartForNetBIOS(srv *backend.Server, run *runState, before []backend.Share) error {
	previous := map[string]*v1alpha1.NetBIOS{}
	for i := range before {
		previous[before[i].Resource.UID] = netBIOSOf(&before[i])
	}
	edited := slices.ContainsFunc(srv.Shares, func(share backend.Share) bool {
		return !reflect.DeepEqual(netBIOSOf(&share), previous[share.Resource.UID])
	})
	running, _ := os.ReadFile(netBIOSPath(srv)) // without nmbd there is no file
	if edited && string(running) != netBIOSConfig(srv, run) {
		return fmt.Errorf("the NetBIOS settings have changed: %w", backend.ErrRestart)
	}
	return nil
}

var errUnanswered = errors.New("is not found")

// checkNetBIOS looks the name up as clients do, and reports where it does not lead to this server.
func checkNetBIOS(ctx context.Context, srv *backend.Server, share *backend.Share) error {
	options := netBIOSOf(share)
	if options == nil {
		return nil
	}
	started, err := os.Stat(netBIOSPath(srv))
	if err != nil {
		return errors.New("NetBIOS needs an IPv4 address: add one to the dependencies of the network name")
	}
	for {
		err := lookUpName(ctx, srv, "by broadcast")
		for _, server := range options.WINSServers {
			err = errors.Join(err, lookUpName(ctx, srv, "at the WINS server "+server, "--recursion", "--unicast="+server))
		}
		claiming := errors.Is(err, errUnanswered) && time.Since(started.ModTime()).Abs() < claimTime
		if !claiming || tick.Sleep(ctx, time.Second) != nil {
			return err
		}
	}
}

var nameAnswer = regexp.MustCompile(`(?m)^([0-9.]+) \S+<20>$`)

func lookUpName(ctx context.Context, srv *backend.Server, where string, args ...string) error {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	name := netbiosName(srv)
	out, _ := runTool(ctx, nil, "nmblookup", append(args, "--configfile="+netBIOSPath(srv), name+"#20")...) // it fails if nobody answers
	answers := nameAnswer.FindAllStringSubmatch(out, -1)
	if len(answers) == 0 {
		return fmt.Errorf("the NetBIOS name %s %w %s: check that UDP port 137 is reachable", name, errUnanswered, where)
	}
	for _, answer := range answers {
		if address, _ := netip.ParseAddr(answer[1]); !slices.Contains(srv.Listening, address) {
			return fmt.Errorf("the NetBIOS name %s belongs to %s (found %s): rename that machine or this server", name, address, where)
		}
	}
	return nil
}
