package domain

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/internal/domaincontroller"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/internal/fileserver"
	"github.com/quorate/quorate/test/lab"
)

const diskSize = 64 << 20

var files = fileserver.Group{Name: "files", Address: "10.77.2.120", Disk: 3, Owners: []string{"node-c", "node-b", "node-a"}}

var bed = &e2etest.Suite{Options: lab.Options{Name: "domain"}, Sites: e2etest.Demo, Timeout: time.Hour, Patience: fileserver.Timeout}

func TestMain(m *testing.M) { os.Exit(bed.Main(m)) }

func cluster() fileserver.Lab { return fileserver.Lab{Lab: bed.Lab, Cluster: bed.Cluster} }

func domainShare(name, secret string, clients ...v1alpha1.ShareClient) *v1alpha1.Resource {
	r := files.Share(name, v1alpha1.ShareSMB)
	r.Spec.IsAliveInterval = &metav1.Duration{Duration: 10 * time.Second}
	r.Spec.FileShare.Clients = clients
	r.Spec.FileShare.SMB = &v1alpha1.SMBOptions{Domain: &v1alpha1.ShareDomain{
		Realm: realm, Workgroup: "LAB", OrganizationalUnit: "File Servers", JoinSecretRef: &v1alpha1.LocalSecretReference{Name: secret},
	}}
	return r
}

func patch(c *e2etest.Test, name, smb string) {
	c.Helper()
	c.Patch(c.Resource(name), `{"spec":{"fileShare":{"smb":`+smb+`}}}`)
}

// awaitMessage waits until a share is online and its status has the text.
func awaitMessage(c *e2etest.Test, name, text string) {
	c.Helper()
	c.Eventually(name+" reports "+text, func(context.Context) error {
		r, err := c.Cluster.Resource(c.Ctx, name)
		if err == nil && (r.Status.State != v1alpha1.ResourceOnline || !strings.Contains(r.Status.Message, text)) {
			err = fmt.Errorf("%s: %s, %v", r.Status.State, r.Status.Message, r.Status.Conditions)
		}
		return err
	})
}

func awaitPut(c *e2etest.Test, user, share, name string) {
	c.Helper()
	c.Eventually(user+" writes "+name, func(context.Context) error {
		_, err := kerberos(c.Ctx, user, share, "put /etc/hostname "+name)
		return err
	})
}

func wantDenied(c *e2etest.Test, user, share, command string) {
	c.Helper()
	if out, err := kerberos(c.Ctx, user, share, command); !strings.Contains(fmt.Sprint(out, err), "NT_STATUS_ACCESS_DENIED") {
		c.Errorf("%s, %s on %s: %s, %v; want access denied", user, command, share, out, err)
	}
}

// account returns the entry of the server's computer account, which changes with each join and each new password.
func account(c *e2etest.Test) string {
	c.Helper()
	return c.Host(lab.Client).Run("samba-tool computer show FILES --attributes=pwdLastSet -s " + conf)
}

func onOwner(c *e2etest.Test, script string) string {
	c.Helper()
	return c.Host(c.Owner(files.Name)).Run(script)
}

// TestDomain follows one server from its join through a power cut and an outage of the domain controller.
func TestDomain(t *testing.T) {
	c := bed.Begin(t)
	startController(c)
	c.Must(cluster().Start(c.Ctx, files, diskSize))
	c.Must(cluster().CreateSecret(c.Ctx, "join", map[string]string{"username": "Administrator", "password": password}))
	c.Must(cluster().CreateSecret(c.Ctx, "wrong", map[string]string{"username": "Administrator", "password": "not-" + password}))
	c.Must(cluster().CreateSecret(c.Ctx, "users", map[string]string{"backup": "local-password"}))
	for _, step := range []struct {
		name string
		run  func(*e2etest.Test)
	}{
		{"Join", join},
		{"Access", access},
		{"Publish", publish},
		{"PowerCut", powerCut},
		{"Published", openPublished},
		{"ControllerDown", controllerDown},
		{"IDMapping", idMapping},
	} {
		if !c.Step(step.name, func(c *e2etest.Test) { step.run(c) }) {
			t.Log(onOwner(c, "find /run/quorate -name '*smb*.log' -exec tail -n 40 {} +"))
			return
		}
	}
}

func localUser() fileserver.SMB {
	return fileserver.SMB{Lab: bed.Lab, Address: files.Address, Share: "all", User: `FILES\backup`, Password: "local-password"}
}

// join adds a domain to a running share. A wrong password leaves the share as it was.
func join(c *e2etest.Test) {
	all := domainShare("all", "")
	all.Spec.FileShare.SMB = &v1alpha1.SMBOptions{UsersSecretRef: &v1alpha1.LocalSecretReference{Name: "users"}}
	c.Must(cluster().Add(c.Ctx, all))
	patch(c, all.Name, `{"domain":{"realm":"`+realm+`","workgroup":"LAB","organizationalUnit":"File Servers","joinSecretRef":{"name":"wrong"}}}`)
	awaitMessage(c, all.Name, "check username and password")
	c.Must(localUser().Put(c.Ctx, "standalone", []byte("1")))

	patch(c, all.Name, `{"domain":{"joinSecretRef":{"name":"join"}}}`)
	logOn(c, "alice")
	awaitPut(c, "alice", "all", "first")
	c.Must(localUser().Put(c.Ctx, "member", []byte("2")))
	if entry := account(c); !strings.Contains(entry, "CN=FILES,OU=File Servers,") {
		c.Errorf("the account is not in its organizational unit: %s", entry)
	}
	for _, host := range c.Hosts {
		if out := c.Host(host).Run("grep -rls " + password + " /run/quorate /var/lib/quorate /var/log /srv/quorate || true"); out != "" {
			c.Errorf("%s stores the join password in %s", host, out)
		}
	}
}

func access(c *e2etest.Test) {
	staff := domainShare("staff", "missing", v1alpha1.ShareClient{Client: `LAB\File Staff`},
		v1alpha1.ShareClient{Client: `LAB\bob`, Access: v1alpha1.ShareReadOnly}, v1alpha1.ShareClient{Client: `LAB\nobody here`})
	c.Must(cluster().Add(c.Ctx, staff))
	awaitPut(c, "alice", "staff", "before")
	awaitMessage(c, staff.Name, `does not know the account LAB\nobody here`)
	logOn(c, "bob")
	logOn(c, "carol")
	_, err := kerberos(c.Ctx, "bob", "staff", "get before /dev/null")
	c.Must(err)
	wantDenied(c, "bob", "staff", "put /etc/hostname bob")
	wantDenied(c, "carol", "staff", "ls")
	_, err = fileserver.SMB{Lab: c.Lab, Address: files.Address, Share: "staff", User: `LAB\alice`, Password: password}.Run(c.Ctx, "ls")
	c.Must(err)
}

// awaitPublished waits until a domain user finds exactly these paths in the directory.
func awaitPublished(c *e2etest.Test, filter, want string) {
	c.Helper()
	c.Host(lab.Client).Eventually(`found=$(ldbsearch --configfile "$1" -H "ldap://$5" -U "alice%$2" "(&(objectClass=volume)$3)" uNCName)
		test "$(printf '%s\n' "$found" | sed -n 's/^uNCName: //p' | sort | paste -sd ' ')" = "$4"`, conf, password, filter, want, domaincontroller.Address)
}

func sharePath(name string) string { return `\\files.` + strings.ToLower(realm) + `\` + name }

func publish(c *e2etest.Test) {
	patch(c, "files-staff", `{"publish":true,"comment":"Pläne, #1"}`)
	patch(c, "files-all", `{"publish":true}`)
	awaitPublished(c, "", sharePath("all")+" "+sharePath("staff"))
	awaitPublished(c, "(description=Pläne*)", sharePath("staff"))
}

// openPublished runs after a failover. The new owner must also be able to change the entries.
func openPublished(c *e2etest.Test) {
	awaitPublished(c, "(description=Pläne*)", sharePath("staff"))
	c.Host(lab.Client).Run(`KRB5_CONFIG=/run/krb5.conf KRB5CCNAME=/run/tickets-alice \
		smbclient "$1" -I "$2" -p 445 -s /dev/null --use-kerberos=required -N -c 'get before /dev/null'`, sharePath("staff"), files.Address)

	patch(c, "files-staff", `{"comment":"Drawings"}`)
	awaitPublished(c, "(description=Drawings)", sharePath("staff"))

	patch(c, "files-all", `{"publish":null}`)
	awaitPublished(c, "", sharePath("staff"))
}

// powerCut follows a change of the machine password. The next owner has no join credentials.
func powerCut(c *e2etest.Test) {
	patch(c, "files-all", `{"domain":{"joinSecretRef":null}}`)
	joined := account(c)
	onOwner(c, `nsenter --mount --target "$(cat /run/quorate/shares/smb-*/server/smbd.pid)" wbinfo --change-secret`)
	changed := account(c)
	if changed == joined {
		c.Fatalf("the machine password has not changed: %s", changed)
	}
	c.PowerCut("node-c")
	awaitPut(c, "alice", "staff", "old-ticket")
	logOn(c, "alice")
	awaitPut(c, "alice", "staff", "new-ticket")
	c.AwaitOnline(files.Name, "node-b")
	wantDenied(c, "carol", "staff", "ls")
	owners := onOwner(c, "cd "+files.Path("staff")+"; stat -c %u:%g before old-ticket new-ticket | uniq")
	if strings.Contains(owners, "\n") || !strings.HasPrefix(owners, "100") {
		c.Errorf("alice's files have the owners %q, want one id of the domain", owners)
	}
	if now := account(c); now != changed {
		c.Errorf("the new owner has joined again: %s, before %s", now, changed)
	}
}

// controllerDown moves the group while the domain controller and DNS are unreachable.
func controllerDown(c *e2etest.Test) {
	restore := silenceController(c)
	c.Move(files.Name, "node-a")
	server := onOwner(c, "pgrep -o -x smbd")
	awaitMessage(c, "files-staff", "no domain controller")
	c.Eventually("a local user writes", func(context.Context) error { return localUser().Put(c.Ctx, "outage", []byte("3")) })
	restore()
	awaitPut(c, "alice", "staff", "after")
	if now := onOwner(c, "pgrep -o -x smbd"); now != server {
		c.Errorf("smbd has restarted: process %s, before %s", now, server)
	}
}

// idMapping gives the domain's accounts the ids of a former server. The server must still start without a domain controller.
func idMapping(c *e2etest.Test) {
	c.Must(cluster().Remove(c.Ctx, domainShare("staff", "")))
	awaitPublished(c, "", "")
	c.Host(lab.Client).Run("samba-tool group addunixattrs 'Domain Users' 20000 -s " + conf +
		"; samba-tool user addunixattrs alice 20001 --gid-number=20000 -s " + conf)
	rid := c.Host(lab.Client).Run("samba-tool user show alice -s " + conf + " | sed -n 's/^objectSid.*-//p'")
	for _, tc := range []struct{ backend, owner, next string }{
		{"RID", "1" + rid + ":10513", "node-b"}, {"AD", "20001:20000", "node-a"},
	} {
		patch(c, "files-all", `{"domain":{"idMapping":{"backend":"`+tc.backend+`","firstID":10000,"lastID":69999}}}`)
		c.Eventually("alice has the ids "+tc.owner, func(ctx context.Context) error {
			// An attempt that the server's restart has interrupted leaves a file with her former ids.
			path := files.Path("all") + "/mapped"
			onOwner(c, "rm -f "+path)
			if _, err := kerberos(ctx, "alice", "all", "put /etc/hostname mapped"); err != nil {
				return err
			}

			if got := onOwner(c, "stat -c %u:%g "+path); got != tc.owner {
				return fmt.Errorf("her file belongs to %s", got)
			}
			return nil
		})
		restore := silenceController(c)
		c.Move(files.Name, tc.next)
		restore()
	}
}
