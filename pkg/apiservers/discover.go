package apiservers

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/client-go/rest"
)

const (
	// endpointSlicePath is the EndpointSlice in which the API servers register themselves.
	endpointSlicePath = "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices/kubernetes"
	// discoverInterval is how often the EndpointSlice is read, and discoverTimeout bounds one request.
	discoverInterval = 30 * time.Second
	discoverTimeout  = 5 * time.Second
	// maxEndpoints bounds the servers that are taken from the EndpointSlice, and maxSliceBytes its size.
	maxEndpoints  = 16
	maxSliceBytes = 1 << 20
)

// errBypassService is the reason that is logged for the switch from the Service to a server behind it.
var errBypassService = errors.New("a direct connection recovers from a dead API server sooner than the Service")

// newInCluster is New for a config whose host is the Service default/kubernetes.
func newInCluster(config *rest.Config, others []string) (*Servers, error) {
	s, err := New(config, others)
	if err == nil {
		s.behindService = len(others) == 0
	}
	return s, err
}

// Discover keeps the list of servers up to date from the EndpointSlice default/kubernetes until ctx ends. The Service keeps
// routing to a dead server for up to 25 s, so it is used only while no server answers directly. If several servers come
// from a kubeconfig, Discover follows that file instead. In all other cases it returns at once.
func (s *Servers) Discover(ctx context.Context, log logr.Logger) {
	if !s.behindService {
		s.followKubeconfig(ctx)
		return
	}
	ticker := time.NewTicker(discoverInterval)
	defer ticker.Stop()
	for failing := false; ; {
		err := s.discover(ctx)
		if err != nil && !failing && ctx.Err() == nil {
			log.Info("Failed to find the API servers behind the Service; using those already known", "reason", err.Error())
		}
		failing = err != nil
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
	}
}

// discover reads the EndpointSlice once. A new endpoint is added only if it answers, because a firewall may allow only the Service.
func (s *Servers) discover(ctx context.Context) error {
	hosts, err := s.readEndpoints(ctx)
	if err != nil {
		return err
	}
	known, all := *s.all.Load(), []*server{s.first}
	var failures []error
	for _, host := range hosts {
		if at := slices.IndexFunc(known, func(o *server) bool { return o.url.Host == host }); at > 0 {
			all = append(all, known[at])
		} else if host != s.first.url.Host {
			one, err := s.dialEndpoint(ctx, host)
			if err != nil {
				failures = append(failures, err)
				continue
			}
			all = append(all, one)
		}
	}
	for _, one := range known {
		switch {
		case slices.Contains(all, one):
		case one == s.using():
			all = append(all, one)
		default:
			one.closeAll()
			one.probing.CloseIdleConnections()
		}
	}
	s.all.Store(&all)
	s.bypassService(ctx, all[1:])
	return errors.Join(failures...)
}

// bypassService switches from the Service to the first endpoint that is ready. A single endpoint gains nothing, and would be
// given up sooner when it is slow.
func (s *Servers) bypassService(ctx context.Context, endpoints []*server) {
	if s.using() != s.first || len(endpoints) < 2 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, ProbeTimeout)
	defer cancel()
	answers := make(chan answer, len(endpoints))
	for _, one := range endpoints {
		go one.ask(ctx, answers)
	}
	for range endpoints {
		if a := <-answers; a.err == nil {
			s.abandon(s.first, a.from, errBypassService)
			return
		}
	}
}

// dialEndpoint returns the server at host if it is ready. It is reached as the Service is: by the same proxy, and with a
// certificate for the Service's address.
func (s *Servers) dialEndpoint(ctx context.Context, host string) (*server, error) {
	config := rest.CopyConfig(s.config)
	if config.ServerName == "" {
		config.ServerName = s.first.url.Hostname()
	}
	config.Proxy = func(*http.Request) (*url.URL, error) { return s.first.transport.Proxy(&http.Request{URL: s.first.url}) }
	u := *s.first.url
	u.Host = host
	one, err := newServer(config, &u, pingTimeout, &s.certificate)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, ProbeTimeout)
	defer cancel()
	if err := one.probe(ctx); err != nil {
		one.probing.CloseIdleConnections()
		return nil, err
	}
	return one, nil
}

// readEndpoints returns the host and port of each ready endpoint.
func (s *Servers) readEndpoints(ctx context.Context) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, discoverTimeout)
	defer cancel()
	one := s.using()
	u := *one.url
	u.Path = endpointSlicePath
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, u.String(), http.NoBody)
	if err != nil {
		return nil, fmt.Errorf("reading the EndpointSlice default/kubernetes: %w", err)
	}
	response, err := one.prober.RoundTrip(request)
	if err != nil {
		return nil, fmt.Errorf("reading the EndpointSlice default/kubernetes: %w", err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("reading the EndpointSlice default/kubernetes: %s returned %s", u.Host, response.Status)
	}
	return parseEndpoints(io.LimitReader(response.Body, maxSliceBytes))
}

// endpointSlice is the part of a discovery.k8s.io/v1 EndpointSlice that is needed. The agent does not link that API group.
type endpointSlice struct {
	Endpoints []struct {
		Addresses  []netip.Addr `json:"addresses"`
		Conditions struct {
			// Ready is true if absent.
			Ready *bool `json:"ready"`
		} `json:"conditions"`
	} `json:"endpoints"`
	Ports []struct {
		Name string `json:"name"`
		Port uint16 `json:"port"`
	} `json:"ports"`
}

func parseEndpoints(r io.Reader) ([]string, error) {
	var slice endpointSlice
	if err := json.NewDecoder(r).Decode(&slice); err != nil {
		return nil, fmt.Errorf("decoding the EndpointSlice default/kubernetes: %w", err)
	}
	port := ""
	for _, p := range slice.Ports {
		if p.Name == "https" && p.Port != 0 {
			port = strconv.Itoa(int(p.Port))
		}
	}
	if port == "" {
		return nil, errors.New("the EndpointSlice default/kubernetes has no port named https")
	}
	var hosts []string
	for _, e := range slice.Endpoints {
		if len(e.Addresses) > 0 && e.Addresses[0].IsValid() && (e.Conditions.Ready == nil || *e.Conditions.Ready) {
			hosts = append(hosts, net.JoinHostPort(e.Addresses[0].WithZone("").String(), port))
		}
	}
	slices.Sort(hosts)
	hosts = slices.Compact(hosts)
	return hosts[:min(len(hosts), maxEndpoints)], nil
}
