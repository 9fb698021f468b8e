// Package hostview defines what an agent tells the command line on its own host while the API server is down.
package hostview

import (
	"context"
	"net"
	"net/url"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
)

// RunDir is the agent's default run directory, which has its socket.
const RunDir = "/run/quorate"

// Operations of the agent's socket.
const (
	// OpState returns a State.
	OpState = "cluster/state"
	// OpOutput takes an OutputRequest and returns an Output.
	OpOutput = "resource/output"
	// OpAsk takes an AskRequest and returns an AskReply.
	OpAsk = "cluster/ask"
	// OpProgress takes an AskReply and returns an autonomy.Progress.
	OpProgress = "cluster/progress"
	// OpConsent takes a Consent.
	OpConsent = "resource/force-promotion"
	// OpUnconnected returns the names of the live members with which a TCP connection is missing.
	OpUnconnected = "mesh/unconnected"
)

// State is the cluster as one agent knows it.
type State struct {
	Node    string            `json:"node"`
	Objects *snapshot.Objects `json:"objects"`
	// Doubt is why the statuses are only the last known ones. It is empty if they are current.
	Doubt string `json:"doubt,omitempty"`
	// Silent are the nodes that the host does not hear while it has no quorum.
	Silent []string `json:"silent,omitempty"`
}

// Notice tells the user where an answer comes from.
func (s *State) Notice() string { return "the API is down; using the copy of the cluster on " + s.Node }

// OutputRequest asks for the end of a resource's output on this host.
type OutputRequest struct {
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
	Lines     int    `json:"lines"`
}

// Output answers an OutputRequest.
type Output struct {
	Result v1alpha1.LogResult `json:"result"`
	Text   string             `json:"text,omitempty"`
}

// dialTimeout is enough for a server that is only slow, because the kernel accepts its connections.
const dialTimeout = 700 * time.Millisecond

// Listens reports whether any of the API's URLs accepts a connection. It asks all at once.
func Listens(ctx context.Context, servers []string) bool {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	accepted := make(chan bool, len(servers))
	for _, server := range servers {
		go func() { accepted <- accepts(ctx, server) }()
	}
	for range servers {
		if <-accepted {
			return true
		}
	}
	return false
}

func accepts(ctx context.Context, server string) bool {
	address, err := url.Parse(server)
	if err != nil {
		return false
	}
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address.Host)
	if err == nil {
		_ = conn.Close()
	}
	return err == nil
}
