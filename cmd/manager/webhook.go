package main

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"time"

	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/webhook"

	changes "github.com/quorate/quorate/controllers/admission"
	"github.com/quorate/quorate/controllers/admission/certificate"
	"github.com/quorate/quorate/controllers/inventory"
	"github.com/quorate/quorate/internal/tick"
)

const (
	// webhookName is that of the webhook's Secret and Service, webhookConfiguration that of its ValidatingWebhookConfiguration (config/webhook).
	webhookName          = "quorate-webhook"
	webhookConfiguration = "quorate"
	// webhookRetry is how soon the webhook is served again after a failure, as of a port that is taken.
	webhookRetry = 10 * time.Second
)

// serveWebhook lets the manager answer about changes, if that is wanted, whether it leads or not.
func serveWebhook(mgr ctrl.Manager, opts Options, reader *inventory.Reader, precedence *inventory.Precedence) error {
	if opts.WebhookPort == 0 {
		return nil
	}
	names := opts.WebhookNames
	if len(names) == 0 {
		names = []string{webhookName + "." + opts.Namespace + ".svc"}
	}
	keeper := &certificate.Keeper{
		Reader: mgr.GetAPIReader(), Writer: mgr.GetClient(), Secret: client.ObjectKey{Namespace: opts.Namespace, Name: webhookName},
		Configuration: webhookConfiguration, Names: names, Clock: clock.RealClock{},
	}
	if err := mgr.Add(keeper); err != nil {
		return fmt.Errorf("setting up the webhook's certificate rotation: %w", err)
	}
	server := webhook.NewServer(webhook.Options{Host: webhookHost(names), Port: opts.WebhookPort, TLSOpts: []func(*tls.Config){func(c *tls.Config) {
		c.GetCertificate, c.MinVersion = keeper.GetCertificate, tls.VersionTLS13
	}}})
	hook := &webhook.Admission{Handler: &changes.Handler{Inventory: reader, Clock: clock.RealClock{}, Precedence: precedence}}
	// A panic ends the connection, which lets the change through. Recovered, it would be an answer that refuses it.
	server.Register(changes.Path, hook.WithRecoverPanic(false))
	return mgr.Add(persistent{server: server, retry: webhookRetry})
}

// webhookHost returns the address to listen on: the webhook's only name if that is a loopback address, or else "" for all addresses.
func webhookHost(names []string) string {
	if len(names) == 1 && net.ParseIP(names[0]).IsLoopback() {
		return names[0]
	}
	return ""
}

// persistent serves the webhook again and again: the manager of a failover does not end because a port is taken.
type persistent struct {
	server webhook.Server
	retry  time.Duration
}

// Start implements manager.Runnable. It does not wait for the server's end: a manager that starts anew has no time to lose, and what it was about to
// answer is let through.
func (p persistent) Start(ctx context.Context) error {
	for {
		ended := make(chan error, 1)
		go func() { ended <- p.server.Start(ctx) }()
		select {
		case <-ctx.Done():
			return nil
		case err := <-ended:
			ctrl.Log.WithName("webhook").Error(err, "Failed to serve the webhook; changes are admitted without warnings", "again", p.retry.String())
		}
		if tick.Sleep(ctx, p.retry) != nil {
			return nil //nolint:nilerr // the end of ctx is an orderly stop
		}
	}
}

// NeedLeaderElection implements manager.LeaderElectionRunnable.
func (persistent) NeedLeaderElection() bool { return false }
