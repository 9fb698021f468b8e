package smb

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
)

const readOnly = v1alpha1.ShareReadOnly

func TestDefaults(t *testing.T) {
	c := bed.Begin(t)
	docs := unc(files, "docs")
	expect(c, ok, alice, docs, "put /etc/passwd report; mkdir drafts")
	expect(c, ok, carol, docs, "put /etc/group report; rename report drafts/old; del drafts/old")
	expect(c, logonFailure, "alice%wrong", docs, "ls")
	expect(c, denied, anonymous, docs, "ls")
	expect(c, "protocol negotiation failed", alice, docs, "ls", "--option=client min protocol=NT1", "-m", "NT1")

	onDisk(c, files, "ln -s /etc docs/outside")
	expect(c, "NT_STATUS_", alice, docs, "get outside/passwd -")
	if out := onDisk(c, files, "ss -Hltn 'sport = 445'"); !strings.Contains(out, files.Address+":445") || strings.Contains(out, "\n") {
		t.Errorf("the server must listen on the group's address alone:\n%s", out)
	}
}

func TestAccessByUser(t *testing.T) {
	c := bed.Begin(t)
	team := unc(files, "team")
	c.Must(servers.Add(c.Ctx, newShare(files, "team", func(s *spec) {
		s.SMB.Groups = []v1alpha1.SMBGroup{{Name: "staff", Members: []string{"Alice"}}}
		s.Clients = []v1alpha1.ShareClient{{Client: "@staff"}, {Client: "bob", Access: readOnly}}
	})))
	expect(c, ok, alice, team, "put /etc/passwd plan")
	expect(c, ok, bob, team, "get plan /dev/null")
	expect(c, denied, bob, team, "mkdir mine")
	expect(c, denied, carol, team, "ls")
}

func TestAccessByNetwork(t *testing.T) {
	c := bed.Begin(t)
	from := func(name string, client v1alpha1.ShareClient) *v1alpha1.Resource {
		return newShare(files, name, func(s *spec) { s.Clients = []v1alpha1.ShareClient{client, {Client: "alice"}} })
	}
	c.Must(servers.Add(c.Ctx,
		from("near", v1alpha1.ShareClient{Client: "10.77.2.0/24"}),
		from("far", v1alpha1.ShareClient{Client: "192.0.2.0/24"}),
		from("view", v1alpha1.ShareClient{Client: "10.77.0.0/16", Access: readOnly}),
	))
	expect(c, ok, alice, unc(files, "near"), "mkdir a")
	expect(c, denied, bob, unc(files, "near"), "ls")
	expect(c, denied, alice, unc(files, "far"), "ls")
	expect(c, ok, alice, unc(files, "view"), "ls")
	expect(c, denied, alice, unc(files, "view"), "mkdir a")
}

func TestGuests(t *testing.T) {
	c := bed.Begin(t)
	public := unc(files, "public")
	c.Must(servers.Add(c.Ctx, newShare(files, "public", func(s *spec) { s.SMB.GuestAccess = readOnly })))
	for _, guest := range []string{anonymous, "visitor%any"} {
		expect(c, ok, guest, public, "ls")
		expect(c, denied, guest, public, "mkdir a")
		expect(c, denied, guest, unc(files, "docs"), "ls")
	}
	expect(c, ok, alice, public, "mkdir a")
	patch(c, "files-public", `{"fileShare":{"smb":{"guestAccess":"ReadWrite"}}}`)
	awaitReply(c, ok, anonymous, public, "mkdir b")
	patch(c, "files-public", `{"fileShare":{"smb":{"guestAccess":null}}}`)
	awaitReply(c, denied, anonymous, public, "ls")
}

func TestEncryption(t *testing.T) {
	c := bed.Begin(t)
	c.Must(servers.Add(c.Ctx, newShare(files, "sealed", func(s *spec) { s.SMB.RequireEncryption = true })))
	expect(c, ok, alice, unc(files, "sealed"), "mkdir a")
	expect(c, denied, alice, unc(files, "sealed"), "ls", "-m", "SMB2_10")
}

func TestUserLimit(t *testing.T) {
	c := bed.Begin(t)
	c.Must(servers.Add(c.Ctx, newShare(files, "single", func(s *spec) { s.SMB.UserLimit = new(int32(1)) })))
	first := connect(c, alice, files, "single", "single")
	expect(c, "NT_STATUS_INSUFFICIENT_RESOURCES", bob, unc(files, "single"), "ls")
	first.end("ls")
	awaitReply(c, ok, bob, unc(files, "single"), "ls")
}

func TestPasswordChange(t *testing.T) {
	c := bed.Begin(t)
	share := unc(files, "project")
	c.Must(servers.CreateSecret(c.Ctx, "contractors", map[string]string{"dave": "old", "erin": "leaves"}))
	r := newShare(files, "project", func(s *spec) { s.SMB.UsersSecretRef.Name = "contractors" })
	r.Spec.IsAliveInterval = everySecond
	c.Must(servers.Add(c.Ctx, r))
	expect(c, denied, alice, share, "ls")
	expect(c, denied, "dave%old", unc(files, "docs"), "ls")
	connected := connect(c, "dave%old", files, "project", "project")

	admin := c.Admin()
	c.Must(admin.Update(c.Ctx, &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Namespace: r.Namespace, Name: "contractors"}, StringData: map[string]string{"dave": "new", "frank": "joins"},
	}))
	awaitReply(c, ok, "dave%new", share, "ls")
	expect(c, ok, "frank%joins", share, "mkdir a")
	expect(c, logonFailure, "dave%old", share, "ls")
	expect(c, "NT_STATUS_", "erin%leaves", share, "ls")
	connected.works(c)
}
