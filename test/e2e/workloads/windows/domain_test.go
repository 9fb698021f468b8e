package windows

import (
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/quorate/quorate/api/v1alpha1"
	dc "github.com/quorate/quorate/test/internal/domaincontroller"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/internal/fileserver"
	"github.com/quorate/quorate/test/lab"
)

var sales = fileserver.Group{Name: "sales", Address: "10.77.2.120", Disk: 1}

func TestActiveDirectory(t *testing.T) {
	c := bed.Begin(t)
	dc.Start(c)
	startServer(c, sales)
	for name, account := range map[string][2]string{
		"alice": {`LAB\alice`, dc.Password + "\n"}, "bob": {"bob", dc.Password}, "admin": {"Administrator", dc.Password},
		"wrong": {"carol", "wrong"}, "unknown": {"nobody", dc.Password},
	} {
		c.Must(cluster().CreateSecret(c.Ctx, name, map[string]string{"username": account[0], "password": account[1]}))
	}
	editDNS(c, "zonecreate", "2.77.10.in-addr.arpa")
	c.Step("refused updates", refusedUpdates)
	c.Step("computer account", computerAccount)
	c.Step("secure updates", secureUpdates)
	c.SetDesiredState(sales.Name, v1alpha1.DesiredOffline)
	awaitAnswer(c, "sales."+dc.Realm, "")
	awaitAnswer(c, "-x "+sales.Address, "")
	c.RunOnAll("! grep -rs " + dc.Password + " /var/log")
}

func editDNS(c *e2etest.Test, command, args string) {
	c.Helper()
	c.Host(lab.Client).Run(fmt.Sprintf("KRB5_CONFIG=/run/krb5.conf samba-tool dns %s %s %s -s %s -U Administrator%%%s",
		command, dc.Address, args, dc.Config, dc.Password))
}

func awaitAnswer(c *e2etest.Test, query, want string) {
	c.Helper()
	c.Host(lab.Client).Eventually(`got=$(dig +short @$1 $2); echo "$got"; test "$got" = "$3"`, dc.Address, query, want)
}

// rewrittenAfter runs change, and waits until the name has another owner's mark.
func rewrittenAfter(c *e2etest.Test, change func()) {
	c.Helper()
	const readMark = "dig +short @" + dc.Address + " _quorate.sales." + dc.Realm + " TXT | grep -o 'epoch=[0-9]*'"
	before := c.Host(lab.Client).Run(readMark)
	change()
	c.Host(lab.Client).Eventually(readMark+` | grep -vx "$1"`, before)
	awaitRecords(c)
}

func awaitRecords(c *e2etest.Test) {
	c.Helper()
	awaitAnswer(c, "sales."+dc.Realm, sales.Address)
	awaitAnswer(c, "-x "+sales.Address, "sales."+dc.Realm+".")
	awaitRegistered(c, "is registered in DNS")
}

func awaitRegistered(c *e2etest.Test, text string) {
	c.Helper()
	r := c.AwaitResource("sales-name", "reports "+text, func(r *v1alpha1.Resource) bool {
		registered := meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ResourceConditionRegistered)
		return registered != nil && strings.Contains(registered.Message, text)
	})
	c.Log(meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ResourceConditionRegistered).Message)
}

func signAs(c *e2etest.Test, secret string) {
	c.Helper()
	c.Patch(c.Resource("sales-name"), `{"spec":{"networkName":{"dns":{"kerberos":{"secretRef":{"name":"`+secret+`"}}}}}}`)
}

func refusedUpdates(c *e2etest.Test) {
	c.Patch(c.Resource("sales-name"), `{"spec":{"isAliveInterval":"5s","networkName":{"dns":{"server":"`+dc.Address+`","zone":"`+dc.Realm+`"}}}}`)
	awaitRegistered(c, "dns.kerberos for Active Directory")
	signAs(c, "wrong")
	awaitRegistered(c, "correct the password")
	signAs(c, "unknown")
	awaitRegistered(c, "check the username")

	editDNS(c, "add", dc.Realm+" sales A 10.77.2.99")
	signAs(c, "alice")
	awaitRegistered(c, "belongs to another owner: it has the A record 10.77.2.99")
	awaitAnswer(c, "sales."+dc.Realm, "10.77.2.99")
	editDNS(c, "delete", dc.Realm+" sales A 10.77.2.99")
}

func secureUpdates(c *e2etest.Test) {
	awaitRecords(c)
	signAs(c, "bob")
	awaitRegistered(c, "bob@AD.LAB.TEST may not write the name")
	signAs(c, "alice")
	awaitRecords(c)

	rewrittenAfter(c, func() {
		c.PowerCut("node-c")
		c.AwaitOnline(sales.Name, "node-b")
	})
	rewrittenAfter(c, func() {
		restore := dc.Silence(c)
		c.Move(sales.Name, "node-a")
		awaitRegistered(c, "timeout")
		restore()
	})
	c.Rejoin("node-c")
}

// computerAccount joins under a name with which the client host has joined.
func computerAccount(c *e2etest.Test) {
	const net = "KRB5_CONFIG=/run/krb5.conf net -s /run/other/smb.conf ads "
	c.Host(lab.Client).Run(`mkdir /run/other; cd /run/other
printf '%s\n' [global] 'security = ads' 'realm = AD.LAB.TEST' 'workgroup = LAB' 'netbios name = SALES' 'disable netbios = yes' >smb.conf
printf '%s = /run/other\n' 'private dir' 'state directory' 'cache directory' 'lock directory' >>smb.conf
` + net + "join --no-dns-updates -U Administrator%" + dc.Password)

	for _, tc := range []struct{ secret, want string }{
		{"wrong", "check username and password"}, {"admin", `SALES$ belongs to the machine "`},
	} {
		patchSMB(c, sales, `{"domain":{"realm":"`+dc.Realm+`","workgroup":"LAB","joinSecretRef":{"name":"`+tc.secret+`"}}}`)
		c.Log(c.AwaitMessage("sales-public", tc.want).Status.Message)
	}
	c.Host(lab.Client).Run(net + "testjoin")

	patchSMB(c, sales, `{"domain":{"takeOverAccount":true}}`)
	c.Host("node-c").Eventually("test -s " + sales.Path(".quorate-shares/smb/secrets-SALES@AD.LAB.TEST.tdb"))
}
