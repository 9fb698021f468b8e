package smb

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/observe"
)

const readOnly = v1alpha1.ShareReadOnly

func TestDefaults(t *testing.T) {
	ctx, docs := begin(t), unc(files, "docs")
	expect(t, ctx, ok, alice, docs, "put /etc/passwd report; mkdir drafts")
	expect(t, ctx, ok, carol, docs, "put /etc/group report; rename report drafts/old; del drafts/old")
	expect(t, ctx, logonFailure, "alice%wrong", docs, "ls")
	expect(t, ctx, denied, anonymous, docs, "ls")
	expect(t, ctx, "protocol negotiation failed", alice, docs, "ls", "--option=client min protocol=NT1", "-m", "NT1")

	shell(t, ctx, files, "ln -s /etc docs/outside")
	expect(t, ctx, "NT_STATUS_", alice, docs, "get outside/passwd -")
	if out := shell(t, ctx, files, "ss -Hltn 'sport = 445'"); !strings.Contains(out, files.Address+":445") || strings.Contains(out, "\n") {
		t.Errorf("the server must listen on the group's address alone:\n%s", out)
	}
}

func TestAccessByUser(t *testing.T) {
	ctx, team := begin(t), unc(files, "team")
	must(t, servers.Add(ctx, newShare(files, "team", func(s *spec) {
		s.SMB.Groups = []v1alpha1.SMBGroup{{Name: "staff", Members: []string{"Alice"}}}
		s.Clients = []v1alpha1.ShareClient{{Client: "@staff"}, {Client: "bob", Access: readOnly}}
	})))
	expect(t, ctx, ok, alice, team, "put /etc/passwd plan")
	expect(t, ctx, ok, bob, team, "get plan /dev/null")
	expect(t, ctx, denied, bob, team, "mkdir mine")
	expect(t, ctx, denied, carol, team, "ls")
}

func TestAccessByNetwork(t *testing.T) {
	ctx := begin(t)
	from := func(name string, client v1alpha1.ShareClient) *v1alpha1.Resource {
		return newShare(files, name, func(s *spec) { s.Clients = []v1alpha1.ShareClient{client, {Client: "alice"}} })
	}
	must(t, servers.Add(ctx,
		from("near", v1alpha1.ShareClient{Client: "10.77.2.0/24"}),
		from("far", v1alpha1.ShareClient{Client: "192.0.2.0/24"}),
		from("view", v1alpha1.ShareClient{Client: "10.77.0.0/16", Access: readOnly}),
	))
	expect(t, ctx, ok, alice, unc(files, "near"), "mkdir a")
	expect(t, ctx, denied, bob, unc(files, "near"), "ls")
	expect(t, ctx, denied, alice, unc(files, "far"), "ls")
	expect(t, ctx, ok, alice, unc(files, "view"), "ls")
	expect(t, ctx, denied, alice, unc(files, "view"), "mkdir a")
}

func TestGuests(t *testing.T) {
	ctx, public := begin(t), unc(files, "public")
	must(t, servers.Add(ctx, newShare(files, "public", func(s *spec) { s.SMB.GuestAccess = readOnly })))
	for _, guest := range []string{anonymous, "visitor%any"} {
		expect(t, ctx, ok, guest, public, "ls")
		expect(t, ctx, denied, guest, public, "mkdir a")
		expect(t, ctx, denied, guest, unc(files, "docs"), "ls")
	}
	expect(t, ctx, ok, alice, public, "mkdir a")
	patch(t, ctx, "files-public", `{"fileShare":{"smb":{"guestAccess":"ReadWrite"}}}`)
	eventually(t, ctx, ok, anonymous, public, "mkdir b")
	patch(t, ctx, "files-public", `{"fileShare":{"smb":{"guestAccess":null}}}`)
	eventually(t, ctx, denied, anonymous, public, "ls")
}

func TestEncryption(t *testing.T) {
	ctx := begin(t)
	must(t, servers.Add(ctx, newShare(files, "sealed", func(s *spec) { s.SMB.RequireEncryption = true })))
	expect(t, ctx, ok, alice, unc(files, "sealed"), "mkdir a")
	expect(t, ctx, denied, alice, unc(files, "sealed"), "ls", "-m", "SMB2_10")
}

func TestUserLimit(t *testing.T) {
	ctx := begin(t)
	must(t, servers.Add(ctx, newShare(files, "single", func(s *spec) { s.SMB.UserLimit = new(int32(1)) })))
	first := connect(t, ctx, alice, files, "single", "single")
	expect(t, ctx, "NT_STATUS_INSUFFICIENT_RESOURCES", bob, unc(files, "single"), "ls")
	first.end("ls")
	eventually(t, ctx, ok, bob, unc(files, "single"), "ls")
}

func TestPasswordChange(t *testing.T) {
	ctx, share := begin(t), unc(files, "project")
	must(t, servers.CreateSecret(ctx, "contractors", map[string]string{"dave": "old", "erin": "leaves"}))
	r := newShare(files, "project", func(s *spec) { s.SMB.UsersSecretRef.Name = "contractors" })
	r.Spec.IsAliveInterval = everySecond
	must(t, servers.Add(ctx, r))
	expect(t, ctx, denied, alice, share, "ls")
	expect(t, ctx, denied, "dave%old", unc(files, "docs"), "ls")
	connected := connect(t, ctx, "dave%old", files, "project", "project")

	config, err := bed.SetupConfig()
	must(t, err)
	admin, err := observe.NewForConfig(config, r.Namespace)
	must(t, err)
	must(t, admin.Update(ctx, &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Namespace: r.Namespace, Name: "contractors"}, StringData: map[string]string{"dave": "new", "frank": "joins"},
	}))
	eventually(t, ctx, ok, "dave%new", share, "ls")
	expect(t, ctx, ok, "frank%joins", share, "mkdir a")
	expect(t, ctx, logonFailure, "dave%old", share, "ls")
	expect(t, ctx, "NT_STATUS_", "erin%leaves", share, "ls")
	connected.works(t, ctx)
}
