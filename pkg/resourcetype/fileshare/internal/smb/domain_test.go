package smb

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
)

func domainShare(realm string, clients ...string) backend.Share {
	spec := v1alpha1.FileShare{SMB: &v1alpha1.SMBOptions{Domain: &v1alpha1.ShareDomain{Realm: realm, Workgroup: "lab"}}}
	for _, client := range clients {
		spec.Clients = append(spec.Clients, v1alpha1.ShareClient{Client: client})
	}
	return backend.Share{Spec: spec}
}

// TestDomainAccess: a name that has not been looked up admits nobody, and never widens the share to all domain users.
func TestDomainAccess(t *testing.T) {
	id := &identity{DomainSIDs: map[string]string{`lab\`: "S-1-5-21-1-2-3", `lab\file staff`: "S-1-5-21-1-2-3-1105"}}
	for client, want := range map[string][]string{
		"10.0.0.0/8": {"S-1-5-21-1-2-3-513"}, `LAB\File Staff`: {"S-1-5-21-1-2-3-1105"}, `LAB\typo`: nil,
	} {
		share := domainShare("ad.test", client)
		if a, err := accessOf(&share.Spec, id); err != nil || !slices.Equal(a.users, want) {
			t.Errorf("%s: got %+v, %v, want the users %v", client, a, err, want)
		}
	}
}

func TestRestartForDomain(t *testing.T) {
	running := &member{Name: "FILES", Realm: "AD.TEST", Workgroup: "LAB"}
	for name, c := range map[string]struct {
		running *member
		shares  []backend.Share
		restart bool
	}{
		"same domain":   {running, []backend.Share{{}, domainShare("ad.test")}, false},
		"last one gone": {running, []backend.Share{{}}, false},
		"first domain":  {nil, []backend.Share{{}, domainShare("ad.test")}, true},
		"other domain":  {running, []backend.Share{domainShare("other.test")}, true},
	} {
		err := restartFor(&backend.Server{NetworkName: "files", Shares: c.shares}, c.running)
		if errors.Is(err, backend.ErrRestart) != c.restart {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestJoinsOnlyOnce(t *testing.T) {
	share, id := domainShare("ad.test"), &identity{Workgroups: map[string]string{"AD.TEST": "LAB"}}
	share.Spec.SMB.Domain.JoinSecretRef = &v1alpha1.LocalSecretReference{Name: "join"}
	reads := 0
	srv := &backend.Server{NetworkName: "files", StateDir: t.TempDir(), Secret: func(context.Context, string, string) (map[string][]byte, error) {
		reads++
		return map[string][]byte{"password": []byte("hunter2")}, nil
	}}
	prepare := func() error { return prepareDomain(t.Context(), srv, id, &share, &resourcetype.Instance{}) }
	if err := prepare(); err == nil || !strings.Contains(err.Error(), "needs the keys username") || strings.Contains(err.Error(), "hunter2") {
		t.Errorf("without a user name: %v", err)
	}
	if err := errors.Join(os.WriteFile(memberFor(srv, &share.Spec).secretsPath(srv), nil, 0o600), prepare()); err != nil {
		t.Errorf("with a machine account: %v", err)
	}
	share.Spec.SMB.Domain.Workgroup = "TYPO"
	if err := prepare(); err == nil || !strings.Contains(err.Error(), "is LAB") {
		t.Errorf("with another workgroup: %v", err)
	}
	if reads != 1 {
		t.Errorf("read the Secret %d times, want once", reads)
	}
}

func TestClockProblem(t *testing.T) {
	for offset, bad := range map[string]bool{"0": false, "-300": false, "301": true, "-86400": true, "soon": true} {
		err := clockProblem("KDC server: 10.0.0.1\nServer time offset: " + offset + "\nLast machine account password change: never\n")
		if (err != nil) != bad {
			t.Errorf("offset %s: %v", offset, err)
		}
	}
}
