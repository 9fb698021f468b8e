package arbiter

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"regexp"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/printable"
)

const (
	connectTimeout = 10 * time.Second
	requestTimeout = 30 * time.Second
	// maxErrorText bounds how much of an error's body is shown.
	maxErrorText = 200
)

var (
	urlPattern         = regexp.MustCompile(`^https://([-A-Za-z0-9.]+|\[[0-9A-Fa-f:.]+\])(:[0-9]{1,5})?(/[A-Za-z0-9][-A-Za-z0-9._]*)+$`)
	fingerprintPattern = regexp.MustCompile(`^sha256:[0-9a-f]{64}$`)
	keyPattern         = regexp.MustCompile(`^[!-~]+$`)
)

// Endpoint is one cluster's account on an arbiter.
type Endpoint struct {
	URL string
	// Fingerprint pins the arbiter's public key. If it is empty, the host's trusted CAs verify the certificate.
	Fingerprint string
	Key         string
}

// Validate checks the form of each field.
func (e Endpoint) Validate() error {
	switch {
	case !urlPattern.MatchString(e.URL):
		return fmt.Errorf("the arbiter's URL %q must have the form https://HOST:PORT/NAME", e.URL)
	case e.Fingerprint != "" && !fingerprintPattern.MatchString(e.Fingerprint):
		return fmt.Errorf("the arbiter's fingerprint %q must be sha256: and 64 lowercase hexadecimal digits", e.Fingerprint)
	case !keyPattern.MatchString(e.Key):
		return errors.New("the arbiter's key is missing, or is not printable ASCII without spaces")
	}
	return nil
}

// Client sends requests to an arbiter. It is safe for concurrent use.
type Client struct {
	endpoint Endpoint
	http     *http.Client
}

// NewClient validates the endpoint. It does not connect yet.
func NewClient(e Endpoint) (*Client, error) {
	if err := e.Validate(); err != nil {
		return nil, err
	}
	// This transport uses HTTP/1.1, where a request that times out closes its connection. With HTTP/2, later requests would
	// queue on a connection whose peer has lost power.
	transport := &http.Transport{
		DialContext:            (&net.Dialer{Timeout: connectTimeout}).DialContext,
		TLSClientConfig:        tlsConfig(e.Fingerprint),
		TLSHandshakeTimeout:    connectTimeout,
		IdleConnTimeout:        15 * time.Second,
		MaxIdleConnsPerHost:    racers,
		MaxResponseHeaderBytes: 16 << 10,
		DisableCompression:     true,
	}
	noRedirect := func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	return &Client{endpoint: e, http: &http.Client{Transport: transport, Timeout: requestTimeout, CheckRedirect: noRedirect}}, nil
}

func tlsConfig(fingerprint string) *tls.Config {
	if fingerprint == "" {
		return &tls.Config{}
	}
	// The pin replaces the usual verification, so that neither an expiry date nor a wrong clock can cost a cluster its quorum.
	return &tls.Config{InsecureSkipVerify: true, VerifyConnection: func(s tls.ConnectionState) error {
		if got := Fingerprint(s.PeerCertificates[0]); got != fingerprint {
			return fmt.Errorf("%w: it is %s; if the arbiter was reinstalled, run `quorate-arbiter add` there", ErrFingerprint, got)
		}
		return nil
	}}
}

// Close closes the idle connections.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// Object is the content of an object and its entity tag.
type Object struct {
	Data []byte
	ETag string
}

// Get reads an object, or returns ErrNotFound.
func (c *Client) Get(ctx context.Context, name string) (Object, error) {
	o, err := c.do(ctx, http.MethodGet, name, Object{})
	if err == nil && !strings.HasPrefix(o.ETag, `"`) {
		return Object{}, fmt.Errorf("%s is not an arbiter: its answer has no strong ETag", c.endpoint.URL)
	}
	return o, err
}

// Put replaces the object that has this entity tag, or creates it if etag is empty. Otherwise it returns ErrChanged.
func (c *Client) Put(ctx context.Context, name, etag string, data []byte) error {
	_, err := c.do(ctx, http.MethodPut, name, Object{Data: data, ETag: etag})
	return err
}

// Delete removes an object if it exists.
func (c *Client) Delete(ctx context.Context, name string) error {
	_, err := c.do(ctx, http.MethodDelete, name, Object{})
	return err
}

// List returns the names of the cluster's objects.
func (c *Client) List(ctx context.Context) ([]string, error) {
	o, err := c.do(ctx, http.MethodGet, "", Object{})
	return strings.Fields(string(o.Data)), err
}

func (c *Client) do(ctx context.Context, method, name string, o Object) (Object, error) {
	request, err := http.NewRequestWithContext(ctx, method, c.endpoint.URL+"/v1/"+name, bytes.NewReader(o.Data))
	if err != nil {
		return Object{}, err
	}
	request.Header.Set("Authorization", "Bearer "+c.endpoint.Key)
	if o.ETag != "" {
		request.Header.Set("If-Match", o.ETag)
	} else if method == http.MethodPut {
		request.Header.Set("If-None-Match", "*")
	}
	response, err := c.http.Do(request)
	if err != nil {
		c.Close() // the idle connections are probably dead too, and each would cost another timeout
		return Object{}, err
	}
	defer func() { _ = response.Body.Close() }()
	body, err := io.ReadAll(io.LimitReader(response.Body, MaxObjectSize+1))
	if err == nil {
		err = responseError(method, response.StatusCode, body)
	}
	if err != nil {
		return Object{}, fmt.Errorf("%s %s: %w", method, request.URL, err)
	}
	return Object{Data: body, ETag: response.Header.Get("ETag")}, nil
}

func responseError(method string, status int, body []byte) error {
	switch {
	case len(body) > MaxObjectSize:
		return fmt.Errorf("the answer is larger than %d bytes", MaxObjectSize)
	case status == http.StatusOK || status == http.StatusCreated || status == http.StatusNoContent:
		return nil
	case status == http.StatusNotFound && method == http.MethodGet:
		return ErrNotFound
	case status == http.StatusPreconditionFailed:
		return ErrChanged
	case status == http.StatusUnauthorized:
		return ErrKey
	}
	text := bytes.TrimSpace(body[:min(len(body), maxErrorText)])
	return fmt.Errorf("HTTP status %d: %s", status, printable.Line(string(text)))
}
