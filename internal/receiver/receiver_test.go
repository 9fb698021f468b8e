package receiver

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/mail"
	"os"
	"path"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/emersion/go-sasl"
	"github.com/emersion/go-smtp"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/internal/testsupport/frozen"
	"github.com/quorate/quorate/internal/testsupport/need"
)

const awkward = "x\r\nBcc: other@example.com\r\n.\r\n\" $(id) ${status} <!channel> @here é\x00"

func message(text string) *Message {
	a := Alert{ID: "1", Status: Firing, Severity: problem.Warning, Reason: "NodeDown", Object: text, Message: text}
	return &Message{Cluster: "demo", Host: "a", Time: time.Now(), Alerts: []Alert{a}}
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if got := fmt.Sprint(err); !strings.Contains(got, cmp.Or(text, "<nil>")) || strings.Contains(got, "s3cret") {
		t.Fatalf("got %v, want %q", err, text)
	}
}

func tlsServer(t *testing.T, handle http.HandlerFunc) (server *httptest.Server, ca string) {
	server = httptest.NewUnstartedServer(handle)
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	t.Cleanup(server.Close)
	return server, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}))
}

// relay is a session of a mail server that demands a login.
type relay struct {
	loggedIn bool
	mails    chan []byte
}

func (*relay) AuthMechanisms() []string { return []string{sasl.Plain} }
func (*relay) Reset()                   {}
func (*relay) Logout() error            { return nil }

func (r *relay) Auth(string) (sasl.Server, error) {
	return sasl.NewPlainServer(func(_, _, password string) error {
		if r.loggedIn = password == "s3cret"; !r.loggedIn {
			return smtp.ErrAuthFailed
		}
		return nil
	}), nil
}

func (r *relay) Mail(string, *smtp.MailOptions) error {
	if !r.loggedIn {
		return smtp.ErrAuthRequired
	}
	return nil
}

func (*relay) Rcpt(to string, _ *smtp.RcptOptions) error {
	if to != "ops@example.com" {
		return &smtp.SMTPError{Code: 550, Message: "no such user"}
	}
	return nil
}

func (r *relay) Data(body io.Reader) error {
	text, err := io.ReadAll(body)
	r.mails <- text
	return err
}

func mailTarget(t *testing.T, mode v1alpha1.MailTLS) (*Target, chan []byte) {
	web, ca := tlsServer(t, nil)
	mails := make(chan []byte, 4)
	server := smtp.NewServer(smtp.BackendFunc(func(*smtp.Conn) (smtp.Session, error) { return &relay{mails: mails}, nil }))
	server.ErrorLog = web.Config.ErrorLog
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	wantError(t, err, "")
	if mode != v1alpha1.MailNoTLS {
		server.TLSConfig = &tls.Config{Certificates: web.TLS.Certificates}
	}
	if mode == v1alpha1.MailImplicitTLS {
		listener = tls.NewListener(listener, server.TLSConfig)
	}
	go server.Serve(listener)
	t.Cleanup(func() { server.Close() })
	settings := &v1alpha1.MailReceiver{
		Server: listener.Addr().String(), TLS: mode, From: "q@example.com", To: []string{"ops@example.com"},
		Username: "q", PasswordKey: "key",
	}
	return &Target{v1alpha1.AlertReceiver{CA: ca, Mail: settings}, map[string][]byte{"key": []byte("s3cret\n")}}, mails
}

func TestMail(t *testing.T) {
	for name, c := range map[string]struct {
		server v1alpha1.MailTLS
		change func(*Target)
		err    string
		mails  int
	}{
		"STARTTLS with a login":        {mails: 1},
		"implicit TLS on another port": {server: v1alpha1.MailImplicitTLS, mails: 1},
		"no login":                     {change: func(t *Target) { t.Mail.Username = "" }, err: "authenticate"},
		"a wrong password":             {change: func(t *Target) { t.Secret["key"] = []byte("s3cret2") }, err: "535"},
		"an unknown CA":                {change: func(t *Target) { t.CA = "" }, err: "the server's CA"},
		"a server without TLS":         {server: v1alpha1.MailNoTLS, change: func(t *Target) { t.Mail.TLS = "" }, err: "STARTTLS"},
		"one closed mailbox": {
			change: func(t *Target) { t.Mail.To = append(t.Mail.To, "gone@example.com") }, err: "no such user", mails: 1,
		},
	} {
		t.Run(name, func(t *testing.T) {
			target, mails := mailTarget(t, c.server)
			if c.change != nil {
				c.change(target)
			}
			wantError(t, target.Send(t.Context(), message(awkward)), c.err)
			if len(mails) != c.mails {
				t.Fatalf("%d mails have arrived", len(mails))
			}
			for range c.mails {
				m, err := mail.ReadMessage(bytes.NewReader(<-mails))
				wantError(t, err, "")
				if body, _ := io.ReadAll(m.Body); m.Header.Get("Bcc") != "" || !bytes.Contains(body, []byte("Sent by a")) {
					t.Errorf("a name has changed the mail: %v %s", m.Header, body)
				}
			}
		})
	}
}

// A client that expects a greeting and a server that expects a handshake wait for each other.
func TestSilentMailServer(t *testing.T) {
	target, _ := mailTarget(t, v1alpha1.MailImplicitTLS)
	target.Mail.TLS = v1alpha1.MailStartTLS
	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	wantError(t, target.Send(ctx, message("")), "did not finish")
}

func TestWebhook(t *testing.T) {
	bodies := make(chan []byte, 8)
	server, ca := tlsServer(t, func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		bodies <- body
		code, _ := strconv.Atoi(path.Base(r.URL.Path))
		w.Header().Set("Retry-After", "90")
		w.Header().Set("Location", "/200")
		w.WriteHeader(code)
	})
	send := func(code, ca string) error {
		settings := v1alpha1.AlertReceiver{CA: ca, Webhook: &v1alpha1.WebhookReceiver{URLKey: "key"}}
		target := Target{settings, map[string][]byte{"key": []byte(server.URL + "/s3cret/" + code)}}
		return target.Send(t.Context(), message(awkward))
	}
	wantError(t, send("204", ca), "")
	var got payload
	wantError(t, json.Unmarshal(<-bodies, &got), "")
	if got.Version != "4" || got.Status != Firing || got.Alerts[0].Annotations["description"] != awkward {
		t.Errorf("got %+v", got)
	}
	wantError(t, send("200", ""), "the server's CA")
	wantError(t, send("302", ca), "302 Found")
	if busy, _ := errors.AsType[BusyError](send("429", ca)); busy.RetryAfter != 90*time.Second {
		t.Errorf("the pause is %s", busy.RetryAfter)
	}
}

func FuzzTemplate(f *testing.F) {
	const chat = `{"text": "${subject}\n${text}"}`
	f.Add(chat, awkward)
	f.Add(chat, strings.Repeat("é", 5000))
	f.Add(`{"text": ${text}}`, "1")
	f.Fuzz(func(t *testing.T, template, text string) {
		if template == "" || template != chat && validateTemplate(template) != nil {
			return
		}
		body := []byte(message(text).expand(template, chatString))
		var got struct{ Text string }
		json.Unmarshal(body, &got)
		unfit := len(got.Text) > 2000 || strings.Contains(got.Text, "<!") || strings.Contains(got.Text, " @here")
		if !json.Valid(body) || template == chat && unfit {
			t.Errorf("got %s", body)
		}
	})
}

func TestProgram(t *testing.T) {
	need.Test(t, need.Root)
	program := filepath.Join(t.TempDir(), "notify")
	os.WriteFile(program, []byte("#!/bin/sh\nprintf '%s|' $# \"$1\" \"$S\" >$0.out; grep -q NodeDown"), 0o755)
	target := Target{AlertReceiver: v1alpha1.AlertReceiver{Program: &v1alpha1.ProgramReceiver{
		Path: program, Args: []string{"${subject}"}, Env: []v1alpha1.NameValue{{Name: "S", Value: "${status}"}},
	}}}
	m := message(awkward)
	wantError(t, target.Send(t.Context(), m), "")
	if got, _ := os.ReadFile(program + ".out"); string(got) != "1|"+m.subject()+"|firing|" {
		t.Errorf("the program got %q", got)
	}
	m.Alerts[0].Reason = "Other"
	wantError(t, target.Send(t.Context(), m), "exited with code 1")
	os.Chmod(filepath.Dir(program), 0o777)
	wantError(t, target.Send(t.Context(), m), "users other than root")
}

func TestFrozenWebhook(t *testing.T) { frozen.JSON[payload](t, "wire/webhook.json") }
