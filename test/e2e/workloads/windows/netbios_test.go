package windows

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/internal/fileserver"
	"github.com/quorate/quorate/test/lab"
)

const (
	winsServer  = "10.77.2.162"
	byBroadcast = "-B 10.77.2.255"
	byWINS      = "--recursion -U " + winsServer
	clientHost  = "10.77.2.250"
)

// startWorkstation gives the client host the name DESK, and registers it with the WINS server.
const startWorkstation = `mkdir /run/desk; cd /run/desk
printf '%s\n' [global] 'netbios name = DESK' 'interfaces = ` + clientHost + `/24' 'bind interfaces only = yes' 'local master = no' \
  'wins server = ` + winsServer + `' 'nmbd:socket dir = /run/desk/socket' >smb.conf
printf '%s = /run/desk\n' 'private dir' 'state directory' 'cache directory' 'lock directory' 'pid directory' >>smb.conf
/usr/sbin/nmbd -D -l /run/desk -s /run/desk/smb.conf >/dev/null 2>&1 </dev/null`

// awaitName waits until a name has exactly this address.
func awaitName(c *e2etest.Test, how, name, address string) {
	c.Helper()
	c.Host(lab.Client).Eventually(`got=$(nmblookup -s /run/desk/smb.conf $1 "$2#20" | sed -n 's/ .*<20>$//p' | sort -u); echo "$got"; test "$got" = "$3"`,
		how, name, address)
}

// TestNetBIOS runs the WINS sample and two SMB servers, at times all on one host.
func TestNetBIOS(t *testing.T) {
	c := bed.Begin(t)
	files := fileserver.Group{Name: "files", Address: "10.77.2.121", Disk: 2}
	namesake := fileserver.Group{Name: "desk", Address: "10.77.2.122", Disk: 3}
	const enable = `{"netBIOS":{"winsServers":["` + winsServer + `"]}}`
	c.Apply(c.ReadFile(e2etest.Sample("wins.yaml")))
	c.AwaitOnline("wins", "node-c")
	c.Host(lab.Client).Run(startWorkstation)
	startServer(c, files)
	patchSMB(c, files, enable)
	allFound := func(c *e2etest.Test) {
		for _, how := range []string{byWINS, byBroadcast} {
			awaitName(c, how, "FILES", files.Address)
			awaitName(c, how, "DESK", clientHost)
		}
		c.Host(lab.Client).Eventually("smbclient -s /run/desk/smb.conf -R wins -N //FILES/public -c ls")
		c.AwaitResource("files-public", "has no NetBIOS problem", func(r *v1alpha1.Resource) bool {
			return !strings.Contains(r.Status.Message, "NetBIOS")
		})
	}
	allFound(c)

	c.Step("name of another machine", func(c *e2etest.Test) {
		startServer(c, namesake)
		patchSMB(c, namesake, enable)
		c.AwaitMessage("desk-public", "the NetBIOS name DESK belongs to "+clientHost)
		allFound(c)
	})
	c.Step("WINS server down", func(c *e2etest.Test) {
		c.SetDesiredState("wins", v1alpha1.DesiredOffline)
		c.AwaitMessage("files-public", "is not found at the WINS server "+winsServer)
		c.SetDesiredState("wins", v1alpha1.DesiredOnline)
		c.AwaitOnline("wins", "node-c")
		allFound(c)
	})
	// The workstation does not register again during the test, so its name comes from the group's disk.
	c.Step("power cut", func(c *e2etest.Test) {
		c.PowerCut("node-c")
		c.AwaitOnline("wins", "node-b")
		c.AwaitOnline(files.Name, "node-b")
		allFound(c)
	})
	c.Step("move", func(c *e2etest.Test) {
		c.Move("wins", "node-a")
		allFound(c)
	})
	c.Step("name released", func(c *e2etest.Test) {
		c.Host(lab.Client).Run("! nmblookup -s /run/desk/smb.conf -U $1 DESK", namesake.Address)
		c.Host(lab.Client).Run("kill $(cat /run/desk/nmbd.pid)")
		awaitName(c, byWINS, "DESK", namesake.Address)
		awaitName(c, byBroadcast, "DESK", namesake.Address)
	})
	c.Step("turned off", func(c *e2etest.Test) {
		patchSMB(c, files, `{"netBIOS":null}`)
		awaitName(c, byBroadcast, "FILES", "")
	})
}
