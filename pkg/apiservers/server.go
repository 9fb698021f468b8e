package apiservers

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"sync/atomic"
	"time"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/connrotation"
)

// server is one API server.
type server struct {
	url         *url.URL
	connections *connrotation.ConnectionTracker
	// transport has the short limits, and patient those of kubectl.
	transport, patient *http.Transport
	// prober has connections of its own, so that nothing that is under way delays it.
	prober  http.RoundTripper
	probing *http.Transport
}

func newServer(config *rest.Config, u *url.URL, ping time.Duration, certificate *certificateSource) (*server, error) {
	c := rest.CopyConfig(config)
	c.Host = u.Scheme + "://" + u.Host
	tlsConfig, err := rest.TLSConfigFor(c)
	if err != nil {
		return nil, fmt.Errorf("loading the credentials for API server %s: %w", u.Host, err)
	}
	certificate.attach(tlsConfig)
	certificate.followRoots(tlsConfig)
	dial := func(timeout time.Duration) connrotation.DialFunc {
		if c.Dial != nil {
			return c.Dial
		}
		return (&net.Dialer{Timeout: timeout, KeepAlive: 5 * time.Second}).DialContext
	}
	s := &server{url: u, connections: connrotation.NewConnectionTracker()}
	multiplexed := func(connect, ping time.Duration) *http.Transport {
		t := transport(c, connrotation.NewDialerWithTracker(dial(connect), s.connections).DialContext, tlsConfig)
		t.TLSHandshakeTimeout = connect
		t.ForceAttemptHTTP2 = true
		t.HTTP2 = &http.HTTP2Config{SendPingTimeout: pingAfter, PingTimeout: ping}
		return t
	}
	s.transport = multiplexed(dialTimeout, ping)
	s.patient = multiplexed(MaxTimeout, MaxTimeout)
	// The kernel accepts connections even for a starved server. A longer dial would only notice the return of a host later.
	s.probing = transport(c, dial(2*dialTimeout), tlsConfig)
	if s.prober, err = rest.HTTPWrappersForConfig(c, s.probing); err != nil {
		return nil, fmt.Errorf("loading the credentials for API server %s: %w", u.Host, err)
	}
	return s, nil
}

func transport(c *rest.Config, dial func(context.Context, string, string) (net.Conn, error), tlsConfig *tls.Config) *http.Transport {
	proxy := http.ProxyFromEnvironment
	if c.Proxy != nil {
		proxy = c.Proxy
	}
	if tlsConfig != nil {
		tlsConfig = tlsConfig.Clone()
	}
	return &http.Transport{
		Proxy: proxy, DialContext: dial, TLSClientConfig: tlsConfig, TLSHandshakeTimeout: MaxTimeout,
		MaxIdleConnsPerHost: 25, IdleConnTimeout: 90 * time.Second, DisableCompression: c.DisableCompression,
	}
}

// roundTrip sends a request to this server. repeatable says that after an error it may be sent to another: it was not sent, or changes
// nothing, and its body can be had again.
func (s *server) roundTrip(request *http.Request, patient bool) (response *http.Response, repeatable bool, err error) {
	var sent atomic.Bool
	ctx := httptrace.WithClientTrace(request.Context(), &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { sent.Store(true) }})
	out := request.Clone(ctx)
	out.URL.Scheme, out.URL.Host, out.Host = s.url.Scheme, s.url.Host, ""
	repeatable = request.Body == nil || request.Body == http.NoBody
	if !repeatable && request.GetBody != nil {
		if out.Body, err = request.GetBody(); err != nil {
			return nil, false, fmt.Errorf("rewinding the request body for a retry: %w", err)
		}
		repeatable = true
	}
	over := s.transport
	if patient {
		over = s.patient
	}
	response, err = over.RoundTrip(out)
	if err != nil {
		reads := request.Method == http.MethodGet || request.Method == http.MethodHead
		return nil, repeatable && (!sent.Load() || reads), fmt.Errorf("API server %s: %w", s.url.Host, err)
	}
	if err := refusalIn(response); err != nil {
		return nil, repeatable, err
	}
	return response, false, nil
}

// probe asks whether the server is ready.
func (s *server) probe(ctx context.Context) error {
	u := *s.url
	u.Path = "/readyz"
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, u.String(), http.NoBody)
	if err != nil {
		return fmt.Errorf("checking readiness of %s (/readyz): %w", s.url.Host, err)
	}
	response, err := s.prober.RoundTrip(request)
	if err != nil {
		s.probing.CloseIdleConnections()
		return fmt.Errorf("checking readiness of %s (/readyz): %w", s.url.Host, err)
	}
	if err := refusalIn(response); err != nil {
		return err
	}
	_, err = io.Copy(io.Discard, io.LimitReader(response.Body, 1<<20))
	err = errors.Join(err, response.Body.Close())
	if response.StatusCode == http.StatusUnauthorized {
		s.probing.CloseIdleConnections() // only a new connection presents a certificate file that has been renewed
		return fmt.Errorf("%w: /readyz of %s returned %s", errUnauthorized, s.url.Host, response.Status)
	}
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("/readyz of %s returned %s", s.url.Host, response.Status)
	}
	if err != nil {
		return fmt.Errorf("checking readiness of %s (/readyz): %w", s.url.Host, err)
	}
	return nil
}

// closeAll closes all connections, but for those of the probes.
func (s *server) closeAll() {
	s.connections.CloseAll()
	s.patient.CloseIdleConnections()
	s.transport.CloseIdleConnections()
}
