// Package domaincontroller runs Samba's Active Directory domain controller on a lab's client host.
package domaincontroller

import (
	"context"

	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/internal/fileserver"
	"github.com/quorate/quorate/test/lab"
)

// The domain's settings. Every account has the same password.
const (
	Realm    = "ad.lab.test"
	Address  = "10.77.2.250"
	Password = "Lab-only-4711"
	Config   = "/var/lib/dc/etc/smb.conf"
)

// provision creates the domain on the lab's client host. Its DNS server has no forwarder.
const provision = `
mkdir -p /var/lib/dc /var/lib/samba /var/log/samba /var/cache/samba /run/samba
touch /var/lib/dc/empty.conf
samba-tool domain provision -s /var/lib/dc/empty.conf --targetdir=/var/lib/dc --realm=AD.LAB.TEST --domain=LAB --server-role=dc \
  --dns-backend=SAMBA_INTERNAL --host-name=dc1 --host-ip=` + Address + ` --adminpass=` + Password + ` --option='dns forwarder=' \
  --option=interfaces=` + Address + ` --option='bind interfaces only=yes' --option='tls enabled=no' \
  --option='server services=s3fs rpc ldap cldap kdc winbindd dns' >/var/log/provision.log 2>&1 || { tail /var/log/provision.log; exit 1; }
[ -e ` + Config + ` ] || cp /var/lib/dc/empty.conf ` + Config + `
sed -i '/dns forwarder/d' ` + Config + `
samba_spnupdate -s ` + Config + `
for user in alice bob carol; do samba-tool user create $user ` + Password + ` -s ` + Config + `; done
samba-tool group add 'File Staff' -s ` + Config + `
samba-tool group addmembers 'File Staff' alice -s ` + Config + `
samba-tool ou create 'OU=File Servers' -s ` + Config + `
printf '[libdefaults]\ndefault_realm = AD.LAB.TEST\ndns_canonicalize_hostname = false\n[realms]\nAD.LAB.TEST = {\nkdc = ` + Address + `\n}\n' >/run/krb5.conf
setsid samba -s ` + Config + ` --foreground --model=single >/var/log/dc.log 2>&1 </dev/null &
`

// Use makes the controller a host's DNS server, until the host's next boot.
func Use(c *e2etest.Test, hosts ...string) {
	c.Helper()
	for _, host := range hosts {
		c.Host(host).Run("echo nameserver " + Address + " >/run/resolv.conf; mount --bind /run/resolv.conf /etc/resolv.conf")
	}
}

// Start creates the domain with the users alice, bob and carol, and makes its controller the DNS server of all hosts.
func Start(c *e2etest.Test) {
	c.Helper()
	Use(c, lab.Client)
	Use(c, c.Hosts...)
	c.Host(lab.Client).Run(provision)
	c.Eventually("the domain controller accepts a logon", func(context.Context) error {
		_, err := fileserver.SMB{Lab: c.Lab, Address: Address, Share: "netlogon", User: `LAB\alice`, Password: Password}.Run(c.Ctx, "ls")
		return err
	})
}

// Silence drops the hosts' packets to the controller's services, including DNS, until restore is called.
func Silence(c *e2etest.Test) (restore func()) {
	c.Helper()
	c.Host(lab.Client).Run(`nft 'add table ip silence; add chain ip silence in { type filter hook input priority 0; }
		add rule ip silence in ip saddr 10.77.2.11-10.77.2.13 meta l4proto { tcp, udp } drop'`)
	return func() { c.Host(lab.Client).Run("nft delete table ip silence") }
}
