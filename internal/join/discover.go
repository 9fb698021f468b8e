package join

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/quorate/quorate/internal/pki"
)

// maxClockOffset is how far a joining host's clock may be from the API server's.
const maxClockOffset = 5 * time.Minute

var errOtherCA = errors.New("its certificate is not from the CA that the token names; check the address, and that the token is from this cluster")

// server is an API server whose certificate matches the invitation.
type server struct {
	url string
	ca  []byte
	// clock is the server's time when it answered.
	clock time.Time
}

// discover verifies the server and compares the clocks. It does not send the token.
func discover(ctx context.Context, invitation Invitation) (server, error) {
	found := server{url: "https://" + invitation.Address}
	transport := &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{
		MinVersion:         tls.VersionTLS12,
		InsecureSkipVerify: true, // the CA is not known yet; pinnedCA verifies the chain below
	}}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, found.url+"/version", http.NoBody)
	if err != nil {
		return server{}, err
	}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return server{}, fmt.Errorf("cannot reach the cluster at %s; check the address and the firewall: %w", invitation.Address, err)
	}
	defer response.Body.Close()
	if found.ca, err = pinnedCA(response.TLS.PeerCertificates, invitation.caFingerprint); err != nil {
		return server{}, fmt.Errorf("refusing the server at %s: %w", invitation.Address, err)
	}
	if found.clock, err = http.ParseTime(response.Header.Get("Date")); err != nil {
		return server{}, fmt.Errorf("reading the time of the server at %s: %w", invitation.Address, err)
	}
	if offset := time.Since(found.clock).Abs(); offset > maxClockOffset {
		return server{}, fmt.Errorf("this host's clock (%s) differs from the cluster's (%s) by more than %s; correct the wrong one, and join again",
			formatTime(time.Now()), formatTime(found.clock), maxClockOffset)
	}
	return found, nil
}

// pinnedCA returns the CA with the fingerprint, if it has signed the server's certificate. It ignores the validity period, so that a
// wrong clock is reported as such. All later connections verify normally.
func pinnedCA(chain []*x509.Certificate, fingerprint string) ([]byte, error) {
	leaf, ca := chain[0], chain[len(chain)-1]
	if pki.Fingerprint(ca.RawSubjectPublicKeyInfo) != fingerprint || leaf.CheckSignatureFrom(ca) != nil {
		return nil, errOtherCA
	}
	return pki.EncodeCertificate(ca.Raw), nil
}

func formatTime(t time.Time) string { return t.UTC().Format(time.RFC3339) }
