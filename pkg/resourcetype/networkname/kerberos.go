package networkname

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/dnsupdate"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// refreshInterval is that of Windows clients. Active Directory may scavenge records that have not been written for some days.
const refreshInterval = 24 * time.Hour

// errNotRefreshed is reported, but does not fail a name with dns.required.
var errNotRefreshed = errors.New("the records are correct, but cannot be refreshed")

// signer returns the signer that all names with the record's Secret and realm share. Changed credentials get a new one.
func (t *Type) signer(rec *record, data map[string][]byte) (*dnsupdate.Kerberos, error) {
	account, err := dnsupdate.ParseAccount(data, rec.Realm)
	if err != nil {
		return nil, fmt.Errorf("the Secret %s/%s: %w", rec.Namespace, rec.Secret, err)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	key := rec.Namespace + "/" + rec.Secret + "@" + account.Realm
	if known := t.signers[key]; known == nil || known.Account != account {
		t.signers[key] = &dnsupdate.Kerberos{Account: account, Dir: filepath.Join(t.opts.RunDir, removalDir)}
	}
	return t.signers[key], nil
}

// refresh writes correct records again if they are old. It also tries new credentials, so that wrong ones show before a failover.
func (r *registration) refresh(ctx context.Context, client *dnsupdate.Client, rec *record) error {
	fresh := client.Kerberos == r.signedBy && time.Since(r.signedAt) < refreshInterval
	if client.Kerberos == nil || fresh {
		return nil
	}
	client.Refresh = true
	if err := r.publish(ctx, client, rec, r.written()); err != nil {
		return fmt.Errorf("%w: %w", errNotRefreshed, err)
	}
	return nil
}

// missingTools keeps the group away from this host only if the name cannot come online without DNS.
func missingTools(rec *record) []resourcetype.Problem {
	if rec.Realm == "" {
		return nil
	}
	err := dnsupdate.CheckKerberosTools()
	if err == nil {
		return nil
	}
	problem := resourcetype.Problem{Reason: v1alpha1.ProblemNameKey, Object: "dns.kerberos", Message: err.Error()}
	if rec.Required {
		problem.Reason = resourcetype.ReasonToolMissing
	}
	return []resourcetype.Problem{problem}
}
