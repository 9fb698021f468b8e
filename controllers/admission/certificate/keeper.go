package certificate

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/quorate/quorate/internal/tick"
)

const (
	// every is how often a manager looks at the Secret: much more often than settling, so that all serve with the same certificate in time.
	every = time.Minute
	// again is how soon it looks again after a failure.
	again = 5 * time.Second
)

// The Secret's keys.
const (
	authoritiesKey  = "ca.crt"
	authorityKeyKey = "ca.key"
)

// Keeper keeps the certificates of one webhook, in every manager beside the others: whoever finds them due renews them, and the resource version
// of the Secret lets one of two win.
type Keeper struct {
	// Reader reads without a cache: a cache would want to list all Secrets.
	Reader client.Reader
	Writer client.Writer
	// Secret and Configuration name what is kept. Both must be there: they are installed with the webhook (config/webhook).
	Secret        client.ObjectKey
	Configuration string
	// Names are the names and addresses by which the API server calls the webhook, one at least.
	Names []string
	Clock clock.PassiveClock

	serving atomic.Pointer[tls.Certificate]
}

// GetCertificate is for a tls.Config.
func (k *Keeper) GetCertificate(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	if c := k.serving.Load(); c != nil {
		return c, nil
	}
	return nil, errors.New("the webhook has no certificate yet")
}

// Start implements manager.Runnable: it looks again and again until ctx ends. A failure is told, and costs the webhook at most.
func (k *Keeper) Start(ctx context.Context) error {
	logger := log.FromContext(ctx).WithName("certificate")
	told := ""
	for {
		wait := every
		if err := k.Look(ctx); err != nil && ctx.Err() == nil {
			if wait = again; err.Error() != told {
				logger.Error(err, "Failed to rotate the webhook's certificates; changes are admitted without warnings")
			}
			told = err.Error()
		} else {
			told = ""
		}
		if tick.Sleep(ctx, wait) != nil {
			return nil //nolint:nilerr // the end of ctx is an orderly stop
		}
	}
}

// NeedLeaderElection implements manager.LeaderElectionRunnable: every manager serves the webhook.
func (k *Keeper) NeedLeaderElection() bool { return false }

// Look renews what is due, serves with what there is, and tells the API server whom to trust.
func (k *Keeper) Look(ctx context.Context) error {
	s, err := k.renew(ctx)
	if apierrors.IsConflict(err) {
		s, err = k.renew(ctx) // another manager was first: what it has written is taken over
	}
	if err != nil {
		return err
	}
	pair, err := tls.X509KeyPair(s.Certificate, s.Key)
	if err != nil {
		return fmt.Errorf("reading the webhook's certificate from Secret %s: %w", k.Secret, err)
	}
	k.serving.Store(&pair)
	return k.tell(ctx, s.Authorities)
}

func (k *Keeper) renew(ctx context.Context) (State, error) {
	var secret corev1.Secret
	if err := k.Reader.Get(ctx, k.Secret, &secret); err != nil {
		return State{}, fmt.Errorf("reading the webhook's certificates from Secret %s (defined in config/webhook): %w", k.Secret, err)
	}
	s, changed, err := Renew(State{
		Authorities: secret.Data[authoritiesKey], AuthorityKey: secret.Data[authorityKeyKey],
		Certificate: secret.Data[corev1.TLSCertKey], Key: secret.Data[corev1.TLSPrivateKeyKey],
	}, k.Names, k.Clock.Now())
	if err != nil || !changed {
		return s, err
	}
	secret.Data = map[string][]byte{
		authoritiesKey: s.Authorities, authorityKeyKey: s.AuthorityKey, corev1.TLSCertKey: s.Certificate, corev1.TLSPrivateKeyKey: s.Key,
	}
	if err := k.Writer.Update(ctx, &secret); err != nil {
		return s, fmt.Errorf("writing the webhook's certificates to Secret %s: %w", k.Secret, err)
	}
	return s, nil
}

// tell writes the authorities into the webhook's configuration, and nothing else of it.
func (k *Keeper) tell(ctx context.Context, authorities []byte) error {
	var c admissionregistrationv1.ValidatingWebhookConfiguration
	if err := k.Reader.Get(ctx, client.ObjectKey{Name: k.Configuration}, &c); err != nil {
		return fmt.Errorf("reading ValidatingWebhookConfiguration %s (defined in config/webhook): %w", k.Configuration, err)
	}
	before, changed := c.DeepCopy(), false
	for i := range c.Webhooks {
		if !bytes.Equal(c.Webhooks[i].ClientConfig.CABundle, authorities) {
			c.Webhooks[i].ClientConfig.CABundle, changed = authorities, true
		}
	}
	if !changed {
		return nil
	}
	if err := k.Writer.Patch(ctx, &c, client.StrategicMergeFrom(before)); err != nil {
		return fmt.Errorf("updating the CA bundle of ValidatingWebhookConfiguration %s: %w", k.Configuration, err)
	}
	return nil
}
