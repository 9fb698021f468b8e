package receiver

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
)

// Timeout limits one delivery as a whole.
const Timeout = 20 * time.Second

// Target is a receiver with the data of the alerts' Secret.
type Target struct {
	v1alpha1.AlertReceiver
	Secret map[string][]byte
}

// SecretKey returns the key of the Secret that a receiver needs, or "".
func SecretKey(r *v1alpha1.AlertReceiver) string {
	switch {
	case r.Mail != nil:
		return r.Mail.PasswordKey
	case r.Webhook != nil:
		return r.Webhook.URLKey
	case r.Heartbeat != nil:
		return r.Heartbeat.URLKey
	}
	return ""
}

// secret returns the URL or password, without the line break that a file leaves.
func (t *Target) secret() string {
	return strings.TrimRight(string(t.Secret[SecretKey(&t.AlertReceiver)]), "\r\n")
}

// Validate checks the settings. It looks at neither the host nor the network.
func (t *Target) Validate() error {
	if key := SecretKey(&t.AlertReceiver); key != "" && t.secret() == "" {
		return fmt.Errorf("the Secret of spec.alerts.secretRef has no value for the key %q", key)
	}
	if t.CA != "" && !x509.NewCertPool().AppendCertsFromPEM([]byte(t.CA)) {
		return errors.New("the CA has no certificate in PEM format")
	}
	switch {
	case t.Mail != nil:
		_, _, serverErr := splitServer(t.Mail.Server)
		_, err := t.envelope()
		return cmp.Or(serverErr, err)
	case t.Program != nil:
		return nil
	case t.Webhook != nil:
		return cmp.Or(validateURL(t.secret()), validateTemplate(t.Webhook.Template))
	}
	return validateURL(t.secret())
}

// Check is Validate on a host that would send.
func (t *Target) Check() error {
	if t.Program != nil {
		return checkProgram(t.Program.Path)
	}
	return t.Validate()
}

// Send delivers a message. A heartbeat ignores it. No error contains the URL or the password.
func (t *Target) Send(ctx context.Context, m *Message) error {
	if err := t.Check(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	var err error
	switch {
	case t.Mail != nil:
		err = t.mail(ctx, m)
	case t.Program != nil:
		err = t.run(ctx, m)
	case t.Webhook != nil:
		err = t.post(ctx, m)
	default:
		err = t.request(ctx, http.MethodGet, nil)
	}
	if errors.As(err, new(DeferredError)) || errors.As(err, new(PartialError)) {
		return err // even after the time limit, the caller must know that some recipients have the message
	}
	if err != nil && ctx.Err() != nil {
		return fmt.Errorf("the receiver did not finish within %s: check its address, its firewall and the kind of TLS",
			Timeout)
	}
	if _, plain := errors.AsType[tls.RecordHeaderError](err); plain && t.Mail != nil {
		return fmt.Errorf("%w: try StartTLS on this port", err)
	}
	if _, unknown := errors.AsType[x509.UnknownAuthorityError](err); unknown {
		return fmt.Errorf("%w: give the receiver the server's CA", err)
	}
	return err
}

func (t *Target) tlsConfig(server string) *tls.Config {
	config := &tls.Config{ServerName: server, MinVersion: tls.VersionTLS12}
	if t.CA != "" {
		config.RootCAs = x509.NewCertPool()
		config.RootCAs.AppendCertsFromPEM([]byte(t.CA))
	}
	return config
}
