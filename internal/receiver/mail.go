package receiver

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strconv"

	"github.com/wneessen/go-mail"

	"github.com/quorate/quorate/api/v1alpha1"
)

const (
	implicitTLSPort = 465
	// permanentFailure is the first digit of an SMTP reply after which a client must not repeat its request (RFC 5321).
	permanentFailure = 5
)

func splitServer(server string) (host string, port int, err error) {
	host, number, _ := net.SplitHostPort(server)
	parsed, err := strconv.ParseUint(number, 10, 16)
	if err != nil || host == "" || parsed == 0 {
		return "", 0, fmt.Errorf("the mail server %q is not HOST:PORT, such as mail.example.com:587", server)
	}
	return host, int(parsed), nil
}

func (t *Target) envelope() (*mail.Msg, error) {
	message := mail.NewMsg(mail.WithNoDefaultUserAgent())
	return message, cmp.Or(message.From(t.Mail.From), message.To(t.Mail.To...))
}

func (t *Target) mail(ctx context.Context, m *Message) error {
	client, err := t.mailClient(ctx)
	if err != nil {
		return err
	}
	message, err := t.envelope()
	if err != nil {
		return err
	}
	message.Subject(m.subject())
	message.SetDateWithValue(m.Time)
	message.SetGenHeader("Auto-Submitted", "auto-generated")
	message.SetBodyString(mail.TypeTextPlain, m.text())
	err = client.DialAndSendWithContext(ctx, message)
	if message.IsDelivered() {
		return nil // an error in QUIT is no reason to send it again
	}
	refusal, refused := errors.AsType[*mail.SendError](err)
	switch {
	case refused && refusal.Reason == mail.ErrSMTPRcptTo && len(t.Mail.To) > 1:
		return t.mailEach(ctx, m)
	case refused && refusal.Reason == mail.ErrSMTPRcptTo && refusal.ErrorCode()/100 == permanentFailure:
		return RejectedError{err}
	}
	return err
}

// RejectedError says that the mail server has refused the only recipient permanently.
type RejectedError struct{ error }

// PartialError says that some recipients have got the message and the others were refused permanently, so that it must
// not be sent again.
type PartialError struct{ error }

// DeferredError says that some recipients have got the message, and that it must be sent again to those in To.
type DeferredError struct {
	Err error
	To  []string
}

func (e DeferredError) Error() string { return e.Err.Error() }

// Only returns the target with one recipient in place of all.
func (t *Target) Only(address string) *Target {
	single := &Target{*t.DeepCopy(), t.Secret}
	if single.Mail != nil {
		single.Mail.To = []string{address}
	}
	return single
}

// mailEach keeps one closed mailbox from silencing the others.
func (t *Target) mailEach(ctx context.Context, m *Message) error {
	var failures []error
	var deferred []string
	for _, address := range t.Mail.To {
		err := t.Only(address).mail(ctx, m)
		if err == nil {
			continue
		}
		failures = append(failures, err)

		// Only the server's permanent refusal is final. Greylisting, a full mailbox or a lost connection may pass.
		if !errors.As(err, new(RejectedError)) {
			deferred = append(deferred, address)
		}
	}

	err := errors.Join(failures...)
	switch {
	case len(failures) == 0 || len(failures) == len(t.Mail.To):
		return err
	case len(deferred) > 0:
		return DeferredError{Err: err, To: deferred}
	}
	return PartialError{err}
}

func (t *Target) mailClient(ctx context.Context) (*mail.Client, error) {
	host, port, err := splitServer(t.Mail.Server)
	if err != nil {
		return nil, err
	}
	implicit := t.Mail.TLS == v1alpha1.MailImplicitTLS || t.Mail.TLS == "" && port == implicitTLSPort
	// The library limits single steps, and leaves the connection open after some errors.
	dial := func(_ context.Context, network, address string) (net.Conn, error) {
		conn, err := (&net.Dialer{}).DialContext(ctx, network, address)
		if err != nil {
			return nil, err
		}
		context.AfterFunc(ctx, func() { conn.Close() })
		if implicit {
			return tls.Client(conn, t.tlsConfig(host)), nil
		}
		return conn, nil
	}
	options := []mail.Option{
		mail.WithPort(port), mail.WithTimeout(2 * Timeout), mail.WithDialContextFunc(dial),
		mail.WithTLSConfig(t.tlsConfig(host)),
	}
	if implicit || t.Mail.TLS == v1alpha1.MailNoTLS {
		options = append(options, mail.WithTLSPolicy(mail.NoTLS))
	}
	if t.Mail.Username != "" {
		options = append(options, mail.WithUsername(t.Mail.Username), mail.WithPassword(t.secret()),
			mail.WithOpportunisticSMTPAuth(mail.SMTPAuthPlain, mail.SMTPAuthLogin))
	}
	return mail.NewClient(host, options...)
}
