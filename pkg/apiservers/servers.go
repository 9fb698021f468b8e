package apiservers

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"
	"golang.org/x/time/rate"
	"k8s.io/client-go/rest"
)

const (
	// ProbeInterval is how often Run asks the server in use whether it is ready.
	ProbeInterval = time.Second
	// ProbeTimeout bounds the answer.
	ProbeTimeout = time.Second
	// hedge is how long the server in use has for its answer before the others are asked as well.
	hedge = 250 * time.Millisecond
	// dialTimeout bounds the making of a connection, and again its TLS handshake.
	dialTimeout = time.Second
	// pingAfter is how long a connection may be silent before a ping is sent on it, pingTimeout how long that may be unanswered. Where
	// there is no other server to go to, one that is only slow is given more time.
	pingAfter       = 500 * time.Millisecond
	pingTimeout     = 750 * time.Millisecond
	pingTimeoutOnly = 2 * time.Second
)

// Servers are the servers of one API. It is safe for concurrent use.
type Servers struct {
	config *rest.Config
	// first is the server of config.
	first *server
	// all holds every server, starting with first. Only Discover replaces the list.
	all     atomic.Pointer[[]*server]
	current atomic.Pointer[server]
	// behindService says that first is the Service default/kubernetes, and that no other server was named.
	behindService bool
	pace          pace
	certificate   certificateSource
	// switched is told, in its own time, of each change.
	mu       sync.Mutex
	switched func(from, to string, why error)
}

// New makes the servers: that of config first, then the others by their URLs; one that comes twice counts once. It does not connect.
func New(config *rest.Config, others []string) (*Servers, error) {
	if config.Transport != nil {
		return nil, errors.New("the client configuration already has a transport")
	}
	first, _, err := rest.DefaultServerUrlFor(config)
	if err != nil {
		return nil, fmt.Errorf("parsing the API server address %q: %w", config.Host, err)
	}
	urls := []*url.URL{first}
	for _, other := range others {
		u, err := parse(other, first)
		if err != nil {
			return nil, err
		}
		if !slices.ContainsFunc(urls, func(o *url.URL) bool { return o.Host == u.Host }) {
			urls = append(urls, u)
		}
	}
	s := &Servers{config: config, switched: func(string, string, error) {}}
	if config.ExecProvider != nil || config.AuthProvider != nil {
		// Their credentials belong to client-go's own transport.
		if len(urls) > 1 {
			return nil, errors.New("multiple API servers require a client certificate or a token; a credential plugin works with only one server")
		}
	}
	ping := pingTimeout
	if len(urls) == 1 {
		ping = pingTimeoutOnly
	}
	var all []*server
	for _, u := range urls {
		one, err := newServer(config, u, ping, &s.certificate)
		if err != nil {
			return nil, err
		}
		all = append(all, one)
	}
	s.first = all[0]
	s.all.Store(&all)
	s.current.Store(s.first)
	return s, nil
}

func parse(server string, first *url.URL) (*url.URL, error) {
	u, err := url.Parse(server)
	switch {
	case err != nil || u.Scheme != first.Scheme || u.Host == "":
		return nil, fmt.Errorf("API server %q is not a URL of the form %s://HOST:PORT", server, first.Scheme)
	case strings.TrimSuffix(u.Path, "/") != strings.TrimSuffix(first.Path, "/"):
		return nil, fmt.Errorf("API server %q must have the same URL path as %s", server, first)
	}
	return u, nil
}

// Config is for clients: a copy of the configuration whose requests go to the server in use. With a credential plugin it is the
// configuration itself.
func (s *Servers) Config() *rest.Config {
	c := rest.CopyConfig(s.config)
	if c.ExecProvider != nil || c.AuthProvider != nil {
		return c
	}
	c.Transport, c.TLSClientConfig, c.Dial, c.Proxy = s, rest.TLSClientConfig{}, nil, nil
	c.Host = s.first.url.Scheme + "://" + s.first.url.Host
	return c
}

// OnSwitch sets what is told when another server is taken into use. It must not block.
func (s *Servers) OnSwitch(f func(from, to string, why error)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.switched = f
}

// Current is the host and port of the server in use.
func (s *Servers) Current() string { return s.using().url.Host }

// Hosts are the hosts and ports of all servers.
func (s *Servers) Hosts() []string {
	var hosts []string
	for _, one := range *s.all.Load() {
		hosts = append(hosts, one.url.Host)
	}
	return hosts
}

func (s *Servers) using() *server { return s.current.Load() }

// CloseAll closes all connections, whatever is under way on them.
func (s *Servers) CloseAll() {
	for _, one := range *s.all.Load() {
		one.closeAll()
	}
}

// abandon takes another server into use instead of one that has failed, unless that is done already. The connections to it are closed,
// so that what waits on them goes on with the other.
func (s *Servers) abandon(failed, next *server, why error) {
	if failed == next {
		return
	}
	if !s.current.CompareAndSwap(failed, next) {
		return
	}
	s.mu.Lock()
	tell := s.switched
	s.mu.Unlock()
	tell(failed.url.Host, next.url.Host, why)
	failed.closeAll()
}

// after are the other servers, in the order in which they are tried when one has failed.
func (s *Servers) after(one *server) []*server {
	all := *s.all.Load()
	i := slices.Index(all, one) // -1 for a server that Discover has removed
	others := append(slices.Clone(all[i+1:]), all[:max(i, 0)]...)
	if at := slices.Index(others, s.first); s.behindService && at >= 0 {
		others = append(slices.Delete(others, at, at+1), s.first) // the Service may lead to the server that has just failed
	}
	return others
}

// LogSwitches tells the log when another server is taken into use.
func (s *Servers) LogSwitches(log logr.Logger) {
	limit := rate.NewLimiter(rate.Every(5*time.Second), 5) // while all are down, every request tries each one
	s.OnSwitch(func(from, to string, why error) {
		if limit.Allow() {
			log.Info("Switched to another API server", "from", from, "to", to, "reason", why.Error())
		}
	})
}

// Run probes and discovers servers and reloads the client certificate until ctx ends. It logs each change.
func (s *Servers) Run(ctx context.Context, log logr.Logger) {
	s.LogSwitches(log)
	go s.Discover(ctx, log)
	ticker := time.NewTicker(ProbeInterval)
	defer ticker.Stop()
	reload := time.NewTicker(reloadInterval)
	defer reload.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-reload.C:
			if s.ReloadCertificate() {
				log.Info("Loaded a new client certificate", "expires", s.ClientCertificate().NotAfter)
			}
		case <-ticker.C:
			// That none is ready is no news here: every request says so.
			_ = s.Check(ctx, ProbeTimeout)
		}
	}
}

// RoundTrip implements http.RoundTripper.
func (s *Servers) RoundTrip(request *http.Request) (*http.Response, error) {
	if request.Body != nil {
		defer request.Body.Close() // what is sent is a copy of it
	}
	one := s.using()
	var attempts []attempt
	for _, to := range append([]*server{one}, s.after(one)...) {
		attempts = append(attempts, attempt{to, s.pace.slow()})
	}
	var failures []error
	for i := 0; ; i++ {
		try, began := attempts[i], time.Now()
		response, repeatable, err := try.to.roundTrip(request, try.patient)
		if err == nil {
			if try.patient && !s.pace.slow() {
				s.pace.answeredAfter(time.Since(began))
			}
			s.watchBody(response, try.to)
			return response, nil
		}
		failures = append(failures, err)
		if request.Context().Err() != nil {
			break // it says nothing of the server
		}
		if !try.patient && time.Since(began) >= pingTimeout { // a short limit has expired, so the server may only be slow
			attempts = append(attempts, attempt{try.to, true})
		}
		if i == len(attempts)-1 {
			break
		}
		s.abandon(try.to, attempts[i+1].to, err)
		if !repeatable {
			break
		}
	}
	return nil, errors.Join(failures...)
}

// attempt is one try of a request. Short limits only choose among servers: if none meets them, the slow ones get kubectl's.
type attempt struct {
	to      *server
	patient bool
}
