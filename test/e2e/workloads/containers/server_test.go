package containers

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

const serverRoot = "/srv/quorate/intranet/rootfs"

// setUpServer enables Debian's nginx, and a unit that records each boot and each clean shutdown on nginx's page.
const setUpServer = `cd "$1"
echo intranet >etc/hostname
mkdir -p var/log/nginx var/www/html
cat >etc/systemd/system/diary.service <<'END'
[Unit]
Before=nginx.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=sh -c 'echo "boot of $(uname -n)" >>/var/www/html/diary; sync /var/www/html/diary'
ExecStop=sh -c 'echo shutdown >>/var/www/html/diary'
END
find etc/systemd/system -type l \( -name '*network*' -o -name 'nftables.*' -o -name 'postgresql.*' \) -delete
ln -s /etc/systemd/system/diary.service /lib/systemd/system/nginx.service etc/systemd/system/multi-user.target.wants
sync -f .`

// copyDebian unpacks the root file system of the lab's systemd hosts on a host, without its largest packages.
func copyDebian(c *e2etest.Test, host, to string) {
	c.Helper()
	args := []string{"-C", filepath.Join(os.Getenv("QUORATE_BIN"), "stock-host") + "/", "--numeric-owner", "-c"}
	for _, large := range []string{
		"./usr/share/doc", "./usr/share/postgresql", "./usr/share/zoneinfo", "./var/cache/*", "./var/lib/apt", "./dev/*",
		"./usr/lib/postgresql", "./usr/lib/python3*",
		"libLLVM*", "libicu*", "libz3*", "libperl*", "perl", "gconv", "libgnutls*",
	} {
		args = append(args, "--exclude="+large)
	}
	pack := exec.CommandContext(c.Ctx, "tar", append(args, ".")...)
	archive, err := pack.StdoutPipe()
	c.Must(err)
	c.Must(pack.Start())
	c.Host(host).Exec("mkdir", to)
	c.Must(c.ExecStreams(c.Ctx, lab.Streams{In: archive}, host, "tar", "-C", to, "--numeric-owner", "-xp"))
	c.Must(pack.Wait())
}

func awaitDiary(c *e2etest.Test, want string) {
	c.Helper()
	c.Host(lab.Client).Eventually(`got=$(curl -fsS --max-time 1 http://10.77.2.140/diary | paste -sd,); echo "$got"; test "$got" = "$1"`, want)
}

func TestWholeServer(t *testing.T) {
	const boot = "boot of intranet"
	need.Test(t, need.Built("stock-host", "stock-host"))
	c := bed.Begin(t)
	c.Create(c.ReadFile(e2etest.Sample("system-container.yaml")))
	first := c.AwaitResource("intranet-disk", "the disk is mounted", func(r *v1alpha1.Resource) bool {
		return r.Status.State == v1alpha1.ResourceOnline
	}).Status.Node
	copyDebian(c, first, serverRoot)
	c.Host(first).Run(setUpServer, serverRoot)
	quorate(c, "online", "res/intranet-server", "-n", "demo")
	awaitDiary(c, boot)

	inside := c.Host(first).Run(`ctr -n quorate tasks exec --exec-id look "$(ctr -n quorate tasks ls -q)" sh -c '
cat /proc/1/comm; systemctl show --value -p ControlGroup nginx; grep CapBnd /proc/1/status'`)
	if want := "systemd\n/system.slice/nginx.service\nCapBnd:\t00000000a80425fb"; inside != want {
		c.Errorf("the server says %q, want %q", inside, want)
	}

	second := c.Others(first)[0]
	c.Move("intranet", second)
	awaitDiary(c, boot+",shutdown,"+boot)
	c.PowerCut(second)
	awaitDiary(c, boot+",shutdown,"+boot+","+boot)
	c.PowerOn(second)
}
