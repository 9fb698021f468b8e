package domain

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/fileserver"
	"github.com/quorate/quorate/test/lab"
)

const diskSize = 64 << 20

var (
	bed   *beside.Bed
	must  = beside.Must
	files = fileserver.Group{Name: "files", Address: "10.77.2.120", Disk: 3, Owners: []string{"node-c", "node-b", "node-a"}}
)

func TestMain(m *testing.M) {
	os.Exit(beside.Main(m, lab.Options{Name: "domain", Hosts: 3}, "../../../../config/samples/demo", func(ctx context.Context, b *beside.Bed) error {
		bed = b
		return b.Home(ctx, beside.Shop, beside.News)
	}))
}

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

func patch(t *testing.T, ctx context.Context, name, smb string) {
	t.Helper()
	r, err := bed.Cluster.Resource(ctx, name)
	must(t, err)
	must(t, bed.Cluster.Patch(ctx, r, client.RawPatch(types.MergePatchType, []byte(`{"spec":{"fileShare":{"smb":`+smb+`}}}`))))
}

// awaitMessage waits until a share is online and its status has the text.
func awaitMessage(t *testing.T, ctx context.Context, name, text string) {
	t.Helper()
	eventually(t, ctx, name+" reports "+text, func() error {
		r, err := bed.Cluster.Resource(ctx, name)
		if err == nil && (r.Status.State != v1alpha1.ResourceOnline || !strings.Contains(r.Status.Message, text)) {
			err = fmt.Errorf("%s: %s, %v", r.Status.State, r.Status.Message, r.Status.Conditions)
		}
		return err
	})
}

func awaitPut(t *testing.T, ctx context.Context, user, share, name string) {
	t.Helper()
	eventually(t, ctx, user+" writes "+name, func() error {
		_, err := kerberos(ctx, user, share, "put /etc/hostname "+name)
		return err
	})
}

func wantDenied(t *testing.T, ctx context.Context, user, share, command string) {
	t.Helper()
	if out, err := kerberos(ctx, user, share, command); !strings.Contains(fmt.Sprint(out, err), "NT_STATUS_ACCESS_DENIED") {
		t.Errorf("%s, %s on %s: %s, %v; want access denied", user, command, share, out, err)
	}
}

// account returns the entry of the server's computer account, which changes with each join and each new password.
func account(t *testing.T, ctx context.Context) string {
	t.Helper()
	return shell(t, ctx, lab.Client, "samba-tool computer show FILES --attributes=pwdLastSet -s "+conf)
}

func onOwner(t *testing.T, ctx context.Context, script string) string {
	t.Helper()
	owner, err := cluster().Owner(ctx, files)
	must(t, err)
	return strings.TrimSpace(shell(t, ctx, owner, script))
}

// TestDomain follows one server from its join through a power cut and an outage of the domain controller.
func TestDomain(t *testing.T) {
	bed.Begin(t, beside.Site{Group: files.Name})
	ctx := t.Context()
	startController(t, ctx)
	must(t, cluster().Start(ctx, files, diskSize))
	must(t, cluster().CreateSecret(ctx, "join", map[string]string{"username": "Administrator", "password": password}))
	must(t, cluster().CreateSecret(ctx, "wrong", map[string]string{"username": "Administrator", "password": "not-" + password}))
	must(t, cluster().CreateSecret(ctx, "users", map[string]string{"backup": "local-password"}))
	for _, step := range []struct {
		name string
		run  func(*testing.T, context.Context)
	}{{"Join", join}, {"Access", access}, {"PowerCut", powerCut}, {"ControllerDown", controllerDown}, {"IDMapping", idMapping}} {
		if !t.Run(step.name, func(t *testing.T) { step.run(t, ctx) }) {
			t.Log(onOwner(t, ctx, "find /run/quorate -name '*smb*.log' -exec tail -n 40 {} +"))
			return
		}
	}
}

func localUser() fileserver.SMB {
	return fileserver.SMB{Lab: bed.Lab, Address: files.Address, Share: "all", User: `FILES\backup`, Password: "local-password"}
}

// join adds a domain to a running share. A wrong password leaves the share as it was.
func join(t *testing.T, ctx context.Context) {
	all := domainShare("all", "")
	all.Spec.FileShare.SMB = &v1alpha1.SMBOptions{UsersSecretRef: &v1alpha1.LocalSecretReference{Name: "users"}}
	must(t, cluster().Add(ctx, all))
	patch(t, ctx, all.Name, `{"domain":{"realm":"`+realm+`","workgroup":"LAB","organizationalUnit":"File Servers","joinSecretRef":{"name":"wrong"}}}`)
	awaitMessage(t, ctx, all.Name, "check username and password")
	must(t, localUser().Put(ctx, "standalone", []byte("1")))

	patch(t, ctx, all.Name, `{"domain":{"joinSecretRef":{"name":"join"}}}`)
	logOn(t, ctx, "alice")
	awaitPut(t, ctx, "alice", "all", "first")
	must(t, localUser().Put(ctx, "member", []byte("2")))
	if entry := account(t, ctx); !strings.Contains(entry, "CN=FILES,OU=File Servers,") {
		t.Errorf("the account is not in its organizational unit: %s", entry)
	}
	for _, host := range bed.Hosts {
		if out := shell(t, ctx, host, "grep -rls "+password+" /run/quorate /var/lib/quorate /var/log /srv/quorate || true"); out != "" {
			t.Errorf("%s stores the join password in %s", host, out)
		}
	}
}

func access(t *testing.T, ctx context.Context) {
	staff := domainShare("staff", "missing", v1alpha1.ShareClient{Client: `LAB\File Staff`},
		v1alpha1.ShareClient{Client: `LAB\bob`, Access: v1alpha1.ShareReadOnly}, v1alpha1.ShareClient{Client: `LAB\nobody here`})
	must(t, cluster().Add(ctx, staff))
	awaitPut(t, ctx, "alice", "staff", "before")
	awaitMessage(t, ctx, staff.Name, `does not know the account LAB\nobody here`)
	logOn(t, ctx, "bob")
	logOn(t, ctx, "carol")
	_, err := kerberos(ctx, "bob", "staff", "get before /dev/null")
	must(t, err)
	wantDenied(t, ctx, "bob", "staff", "put /etc/hostname bob")
	wantDenied(t, ctx, "carol", "staff", "ls")
	_, err = fileserver.SMB{Lab: bed.Lab, Address: files.Address, Share: "staff", User: `LAB\alice`, Password: password}.Run(ctx, "ls")
	must(t, err)
}

// powerCut follows a change of the machine password. The next owner has no join credentials.
func powerCut(t *testing.T, ctx context.Context) {
	patch(t, ctx, "files-all", `{"domain":{"joinSecretRef":null}}`)
	joined := account(t, ctx)
	onOwner(t, ctx, `LD_PRELOAD=libnss_wrapper.so NSS_WRAPPER_PASSWD=/etc/passwd NSS_WRAPPER_GROUP=/etc/group \
		SELFTEST_WINBINDD_SOCKET_DIR=$(ls -d /run/quorate/shares/smb-*/server/winbindd) wbinfo --change-secret`)
	changed := account(t, ctx)
	if changed == joined {
		t.Fatalf("the machine password has not changed: %s", changed)
	}
	_, err := bed.Kill(ctx, "node-c")
	must(t, err)
	awaitPut(t, ctx, "alice", "staff", "old-ticket")
	logOn(t, ctx, "alice")
	awaitPut(t, ctx, "alice", "staff", "new-ticket")
	must(t, bed.Cluster.WaitOnline(ctx, fileserver.Timeout, files.Name, "node-b"))
	wantDenied(t, ctx, "carol", "staff", "ls")
	owners := onOwner(t, ctx, "cd "+files.Path("staff")+"; stat -c %u:%g before old-ticket new-ticket | uniq")
	if strings.Contains(owners, "\n") || !strings.HasPrefix(owners, "100") {
		t.Errorf("alice's files have the owners %q, want one id of the domain", owners)
	}
	if now := account(t, ctx); now != changed {
		t.Errorf("the new owner has joined again: %s, before %s", now, changed)
	}
}

// controllerDown moves the group while the domain controller and DNS are unreachable.
func controllerDown(t *testing.T, ctx context.Context) {
	restore := silenceController(t, ctx)
	must(t, bed.Cluster.Move(ctx, fileserver.Timeout, files.Name, "node-a"))
	server := onOwner(t, ctx, "pgrep -o -x smbd")
	awaitMessage(t, ctx, "files-staff", "no domain controller")
	eventually(t, ctx, "a local user writes", func() error { return localUser().Put(ctx, "outage", []byte("3")) })
	restore()
	awaitPut(t, ctx, "alice", "staff", "after")
	if now := onOwner(t, ctx, "pgrep -o -x smbd"); now != server {
		t.Errorf("smbd has restarted: process %s, before %s", now, server)
	}
}

// idMapping gives the domain's accounts the ids of a former server. The server must still start without a domain controller.
func idMapping(t *testing.T, ctx context.Context) {
	must(t, cluster().Remove(ctx, domainShare("staff", "")))
	shell(t, ctx, lab.Client, "samba-tool group addunixattrs 'Domain Users' 20000 -s "+conf+
		"; samba-tool user addunixattrs alice 20001 --gid-number=20000 -s "+conf)
	rid := shell(t, ctx, lab.Client, "samba-tool user show alice -s "+conf+" | sed -n 's/^objectSid.*-//p'")
	for _, c := range []struct{ backend, owner, next string }{
		{"RID", "1" + strings.TrimSpace(rid) + ":10513", "node-b"}, {"AD", "20001:20000", "node-a"},
	} {
		patch(t, ctx, "files-all", `{"domain":{"idMapping":{"backend":"`+c.backend+`","firstID":10000,"lastID":69999}}}`)
		eventually(t, ctx, "alice has the ids "+c.owner, func() error {
			awaitPut(t, ctx, "alice", "all", "mapped")
			if got := onOwner(t, ctx, "cd "+files.Path("all")+"; stat -c %u:%g mapped; rm mapped"); got != c.owner {
				return fmt.Errorf("her file belongs to %s", got)
			}
			return nil
		})
		restore := silenceController(t, ctx)
		must(t, bed.Cluster.Move(ctx, fileserver.Timeout, files.Name, c.next))
		restore()
	}
}
