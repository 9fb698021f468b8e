package apiservers

import (
	"crypto/tls"
	"encoding/pem"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"k8s.io/client-go/rest"
)

// sliceOf is an EndpointSlice as kube-apiserver writes it.
func sliceOf(port string, addresses ...string) string {
	var endpoints []string
	for _, a := range addresses {
		endpoints = append(endpoints, fmt.Sprintf(`{"addresses":[%q],"conditions":{"ready":true}}`, a))
	}
	return fmt.Sprintf(`{"kind":"EndpointSlice","addressType":"IPv4","endpoints":[%s],"ports":[{"name":"https","protocol":"TCP","port":%s}]}`,
		strings.Join(endpoints, ","), port)
}

// The Service is on 127.0.0.1, the only IPv4 address in the certificate. The API servers are on other loopback addresses.
func TestDiscoversServersBehindTheService(t *testing.T) {
	var slice atomic.Pointer[string]
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Header.Get("Authorization") != "Bearer token":
			w.WriteHeader(http.StatusUnauthorized)
		case r.URL.Path != endpointSlicePath:
		case slice.Load() == nil:
			w.WriteHeader(http.StatusForbidden)
		default:
			fmt.Fprint(w, *slice.Load())
		}
	})
	service := httptest.NewTLSServer(handler)
	defer service.Close()
	_, port, _ := net.SplitHostPort(service.Listener.Addr().String())
	backends := map[string]*http.Server{}
	for _, address := range []string{"127.0.0.2", "127.0.0.3"} {
		host := net.JoinHostPort(address, port)
		l, err := tls.Listen("tcp", host, service.TLS)
		if err != nil {
			t.Fatal(err)
		}
		backend := &http.Server{Handler: handler}
		backends[host] = backend
		go backend.Serve(l)
		defer backend.Close()
	}
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: service.Certificate().Raw})
	s, err := newInCluster(&rest.Config{Host: service.URL, BearerToken: "token", TLSClientConfig: rest.TLSClientConfig{CAData: ca}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer s.CloseAll()
	front := s.Current()

	if err := s.discover(t.Context()); err == nil || !strings.Contains(err.Error(), "403") || s.Current() != front {
		t.Fatalf("without permission: %v, using %s", err, s.Current())
	}

	slice.Store(new(sliceOf(port, "127.0.0.2", "127.0.0.3", "127.0.0.4")))
	if err := s.discover(t.Context()); err == nil || !strings.Contains(err.Error(), "127.0.0.4") || len(s.Hosts()) != 3 {
		t.Fatalf("with an endpoint that does not answer: %v, servers %v", err, s.Hosts())
	}
	dead := s.Current()
	if dead == front {
		t.Fatal("the Service is still in use")
	}

	backends[dead].Close()
	request, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, service.URL+"/api", http.NoBody)
	response, err := s.RoundTrip(request)
	if err != nil {
		t.Fatal(err)
	}
	response.Body.Close()
	alive := s.Current()
	if alive == dead || alive == front {
		t.Fatalf("after %s died, %s is in use", dead, alive)
	}

	address, _, _ := net.SplitHostPort(alive)
	slice.Store(new(sliceOf(port, address)))
	if err := s.discover(t.Context()); err != nil || !slices.Equal(s.Hosts(), []string{front, alive}) {
		t.Fatalf("after the dead server was removed: %v, servers %v", err, s.Hosts())
	}

	backends[alive].Close()
	if err := s.Probe(t.Context()); err != nil || s.Current() != front {
		t.Errorf("without any endpoint: %v, using %s", err, s.Current())
	}
}

func TestNamedServersAreNotReplaced(t *testing.T) {
	s, err := newInCluster(&rest.Config{Host: "https://127.0.0.1:1"}, []string{"https://127.0.0.2:1"})
	if err != nil || s.behindService {
		t.Errorf("discovery is on although servers were named (%v)", err)
	}
}

func FuzzParseEndpoints(f *testing.F) {
	f.Add(sliceOf("6443", "127.0.0.2", "::1"))
	f.Add(`{"endpoints":[{"addresses":[""]},{}],"ports":[{"name":"https","port":1}]}`)
	f.Fuzz(func(t *testing.T, text string) {
		hosts, _ := parseEndpoints(strings.NewReader(text))
		for _, host := range hosts {
			address, _, err := net.SplitHostPort(host)
			if err != nil || net.ParseIP(address) == nil || len(hosts) > maxEndpoints {
				t.Errorf("endpoint %q of %d (%v)", host, len(hosts), err)
			}
		}
	})
}
