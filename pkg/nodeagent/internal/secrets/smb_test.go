package secrets

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec/smbconf"
	"github.com/quorate/quorate/pkg/nodeagent/internal/agenttest"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// TestSMBUsers: users are cached ahead of a failover; a malformed Secret is reported and prevents no start.
func TestSMBUsers(t *testing.T) {
	named := func(name string) metav1.ObjectMeta { return metav1.ObjectMeta{Namespace: "shop", Name: name} }
	share := func(secret string) *v1alpha1.Resource {
		r := &v1alpha1.Resource{ObjectMeta: named(secret), Spec: v1alpha1.ResourceSpec{GroupName: "shop"}}
		r.Spec.FileShare = &v1alpha1.FileShare{SMB: &v1alpha1.SMBOptions{UsersSecretRef: &v1alpha1.LocalSecretReference{Name: secret}}}
		r.Status.Conditions = []metav1.Condition{{Type: v1alpha1.ConditionAccepted, Status: metav1.ConditionTrue}}
		return r
	}
	w := agenttest.ReaderOf(agenttest.NewClient(t, share("good"), share("bad"),
		&v1alpha1.ResourceGroup{ObjectMeta: named("shop"), Spec: v1alpha1.ResourceGroupSpec{ClusterName: "prod"}},
		&corev1.Secret{ObjectMeta: named("good"), Data: map[string][]byte{"alice": []byte("hidden")}},
		&corev1.Secret{ObjectMeta: named("bad"), Data: map[string][]byte{"alice": []byte("hidden\n")}},
	))
	c := New(Config{
		Cluster: "prod", Objects: func() *apicache.Reader { return nil }, Settings: func() *state.Settings { return nil },
		Path: filepath.Join(t.TempDir(), FileName), Problems: state.NewProblems(func() {}),
	})
	c.Load()
	c.refresh(t.Context(), w)
	if list := c.cfg.Problems.List(); len(list) != 1 || list[0].Object != "shop/bad" || strings.Contains(list[0].Message, "hidden") {
		t.Errorf("problems: %+v", list)
	}
	for secret, variable := range map[string]string{"good": smbconf.UserVariable + "alice", "bad": smbconf.UsersErrorVariable} {
		spec, err := json.Marshal(share(secret).Spec)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := c.Variables(t.Context(), "shop", spec); err != nil || len(got) != 1 || got[variable] == "" {
			t.Errorf("variables of %s: %v, %v", secret, got, err)
		}
	}
}

// TestStoredSMBUsersAreNotCurrent starts a share on a host that has been down, and that cannot reach the API server.
func TestStoredSMBUsersAreNotCurrent(t *testing.T) {
	c := New(Config{Objects: func() *apicache.Reader { return nil }, Path: filepath.Join(t.TempDir(), FileName)})
	if err := state.WriteDurable(c.cfg.Path, map[string]map[string][]byte{"shop/users": {"alice": []byte("old")}}); err != nil {
		t.Fatal(err)
	}
	c.Load()
	got, err := c.Variables(t.Context(), "shop", []byte(`{"fileShare":{"smb":{"usersSecretRef":{"name":"users"}}}}`))
	if err != nil || got[smbconf.UserVariable+"alice"] != "old" || got[smbconf.UsersErrorVariable] == "" {
		t.Errorf("variables: %v, %v", got, err)
	}
	if data, err := c.GetCurrent(t.Context(), "shop", "users"); err == nil {
		t.Errorf("the stored copy counts as current: %q", data)
	}
}
