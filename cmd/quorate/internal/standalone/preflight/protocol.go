// Package preflight validates servers and their shared disk before they form a cluster.
//
// One server, the leader, prints a random token. The other servers connect to it with that token, and answer its
// requests. Each server listens on the heartbeat port while the command runs, and stores nothing. A server tests only
// the disk on its own command line, whatever the leader asks.
package preflight

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/big"
	"net"
	"regexp"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/storagetest"
	"github.com/quorate/quorate/pkg/assessment"
)

const (
	protocolVersion = 1
	// maxReceived bounds all that one connection delivers.
	maxReceived = 16 << 20
)

// hello is the first message in each direction of a connection.
type hello struct {
	Version int    `json:"version"`
	Name    string `json:"name"`
	// Joins distinguishes a server that takes part from a test of the link.
	Joins bool `json:"joins,omitempty"`
}

// request is a message of the leader. One field is set.
type request struct {
	Survey *surveyRequest `json:"survey,omitempty"`
	Links  []link         `json:"links,omitempty"`
	Step   *stepRequest   `json:"step,omitempty"`
	// Report is the last message, and has no response.
	Report *assessment.Report `json:"report,omitempty"`
}

type surveyRequest struct {
	Networks []v1alpha1.ClusterNetwork `json:"networks"`
	// Others are the servers that have answered already.
	Others []v1alpha1.Node `json:"others,omitempty"`
}

type stepRequest struct {
	// Run and Node make the test's reservation key.
	Run  int32            `json:"run"`
	Node uint16           `json:"node"`
	Step storagetest.Step `json:"step"`
}

// link is the way from one server to another on one network. The response adds the results.
type link struct {
	Network string `json:"network"`
	Peer    string `json:"peer"`
	From    string `json:"from"`
	To      string `json:"to"`
	TCP     bool   `json:"tcp,omitempty"`
	UDP     bool   `json:"udp,omitempty"`
}

type response struct {
	Time     time.Time                 `json:"time"`
	Node     *v1alpha1.Node            `json:"node,omitempty"`
	Findings []assessment.Finding      `json:"findings,omitempty"`
	Links    []link                    `json:"links,omitempty"`
	Step     v1alpha1.AgentStorageTest `json:"step,omitzero"`
}

// connection carries JSON messages.
type connection struct {
	net.Conn
	in *json.Decoder
	// peer is the other end's hello.
	peer hello
}

// greet exchanges hellos, which also completes the TLS handshake.
func greet(conn net.Conn, own hello, timeout time.Duration) (*connection, error) {
	c := &connection{Conn: conn, in: json.NewDecoder(io.LimitReader(conn, maxReceived))}
	_ = c.SetDeadline(time.Now().Add(timeout)) // fails only if the connection is closed
	err := json.NewEncoder(c).Encode(own)
	if err == nil {
		err = c.in.Decode(&c.peer)
	}
	if err == nil && c.peer.Version != protocolVersion {
		err = fmt.Errorf("%s runs an incompatible version: install the same one on all servers", c.peer.Name)
	}
	if err != nil {
		_ = c.Close()
		return nil, err
	}
	return c, c.SetDeadline(time.Time{})
}

var tokenPattern = regexp.MustCompile(`^[A-Z2-7]{26,64}$`)

// secret is a token, from which all servers derive the same keys.
type secret string

func (s secret) derive(purpose string) []byte {
	sum := sha256.Sum256([]byte("quorate preflight " + purpose + " " + string(s)))
	return sum[:]
}

// tlsConfig suits both ends. Each proves that it has the token's private key; names and clocks play no part.
func (s secret) tlsConfig() (*tls.Config, error) {
	if !tokenPattern.MatchString(string(s)) {
		return nil, errors.New("the token is malformed: copy the whole command that the first server prints")
	}
	key := ed25519.NewKeyFromSeed(s.derive("key"))
	template := &x509.Certificate{SerialNumber: big.NewInt(1)}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, err
	}
	public, _ := key.Public().(ed25519.PublicKey)
	return &tls.Config{
		MinVersion:             tls.VersionTLS13,
		Certificates:           []tls.Certificate{{Certificate: [][]byte{certificate}, PrivateKey: key}},
		ClientAuth:             tls.RequireAnyClientCert,
		SessionTicketsDisabled: true,
		InsecureSkipVerify:     true, // VerifyConnection replaces the check of a chain
		VerifyConnection: func(state tls.ConnectionState) error {
			if len(state.PeerCertificates) == 0 || !public.Equal(state.PeerCertificates[0].PublicKey) {
				return errors.New("the other server has another token")
			}
			return nil
		},
	}, nil
}
