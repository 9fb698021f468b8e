package domain

import (
	"context"
	"fmt"

	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/internal/fileserver"
	"github.com/quorate/quorate/test/lab"
)

const (
	realm      = "ad.lab.test"
	controller = "10.77.2.250"
	// password is that of every account.
	password = "Lab-only-4711"
	conf     = "/var/lib/dc/etc/smb.conf"
)

// provision creates the domain on the lab's client host. Its DNS server has no forwarder.
const provision = `
mkdir -p /var/lib/dc /var/lib/samba /var/log/samba /var/cache/samba /run/samba
touch /var/lib/dc/empty.conf
samba-tool domain provision -s /var/lib/dc/empty.conf --targetdir=/var/lib/dc --realm=AD.LAB.TEST --domain=LAB --server-role=dc \
  --dns-backend=SAMBA_INTERNAL --host-name=dc1 --host-ip=` + controller + ` --adminpass=` + password + ` --option='dns forwarder=' \
  --option=interfaces=` + controller + ` --option='bind interfaces only=yes' --option='tls enabled=no' \
  --option='server services=s3fs rpc ldap cldap kdc winbindd dns' >/var/log/provision.log 2>&1 || { tail /var/log/provision.log; exit 1; }
[ -e ` + conf + ` ] || cp /var/lib/dc/empty.conf ` + conf + `
sed -i '/dns forwarder/d' ` + conf + `
samba_spnupdate -s ` + conf + `
for user in alice bob carol; do samba-tool user create $user ` + password + ` -s ` + conf + `; done
samba-tool group add 'File Staff' -s ` + conf + `
samba-tool group addmembers 'File Staff' alice -s ` + conf + `
samba-tool ou create 'OU=File Servers' -s ` + conf + `
printf '[libdefaults]\ndefault_realm = AD.LAB.TEST\ndns_canonicalize_hostname = false\n[realms]\nAD.LAB.TEST = {\nkdc = ` + controller + `\n}\n' >/run/krb5.conf
setsid samba -s ` + conf + ` --foreground --model=single >/var/log/dc.log 2>&1 </dev/null &
`

// useController makes the controller a host's DNS server, until the host's next boot.
func useController(c *e2etest.Test, hosts ...string) {
	c.Helper()
	for _, host := range hosts {
		c.Host(host).Run("echo nameserver " + controller + " >/run/resolv.conf; mount --bind /run/resolv.conf /etc/resolv.conf")
	}
}

func startController(c *e2etest.Test) {
	c.Helper()
	useController(c, lab.Client)
	useController(c, c.Hosts...)
	c.Host(lab.Client).Run(provision)
	c.Eventually("the domain controller accepts a logon", func(context.Context) error {
		_, err := fileserver.SMB{Lab: c.Lab, Address: controller, Share: "netlogon", User: `LAB\alice`, Password: password}.Run(c.Ctx, "ls")
		return err
	})
}

// silenceController drops the hosts' packets to the controller's services, including DNS, until restore is called.
func silenceController(c *e2etest.Test) (restore func()) {
	c.Helper()
	c.Host(lab.Client).Run(`nft 'add table ip silence; add chain ip silence in { type filter hook input priority 0; }
		add rule ip silence in ip saddr 10.77.2.11-10.77.2.13 meta l4proto { tcp, udp } drop'`)
	return func() { c.Host(lab.Client).Run("nft delete table ip silence") }
}

// logOn gets a user new Kerberos credentials, without a ticket for the file server.
func logOn(c *e2etest.Test, user string) {
	c.Helper()
	c.Host(lab.Client).Run(`echo "$2" | KRB5_CONFIG=/run/krb5.conf KRB5CCNAME=/run/tickets-$1 kinit "$1"`, user, password)
}

// kerberos runs a command of smbclient with the user's tickets, and without a password.
func kerberos(ctx context.Context, user, share, command string) (string, error) {
	out, err := bed.Exec(ctx, lab.Client, "env", "KRB5_CONFIG=/run/krb5.conf", "KRB5CCNAME=/run/tickets-"+user,
		"smbclient", "//"+files.Name+"."+realm+"/"+share, "-I", files.Address, "-p", "445", "-s", "/dev/null", "--use-kerberos=required", "-N", "-c", command)
	if err != nil {
		return out, fmt.Errorf("%w: %s", err, out)
	}
	return out, nil
}
