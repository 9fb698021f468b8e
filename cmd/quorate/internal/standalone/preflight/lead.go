package preflight

import (
	"context"
	cryptorand "crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/kballard/go-shellquote"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/internal/storagetest"
	"github.com/quorate/quorate/internal/storagetest/pairs"
	"github.com/quorate/quorate/pkg/assessment"
)

const (
	// answerTimeout is how long the leader waits for one response.
	answerTimeout = time.Minute

	remedy = "if the disk still has reservation keys, see " + manual.URL + "reference/preflight.md#after-an-interruption"
)

// leader directs the servers, among which it is the first.
type leader struct {
	*Server
	names []string
	peers map[string]*connection
	// run identifies the storage test's reservation keys.
	run int32
}

// Lead waits until there are count servers, including this one, and validates them for a cluster with the networks.
func (s *Server) Lead(ctx context.Context, count int, networks []v1alpha1.ClusterNetwork) (*assessment.Report, error) {
	// The connections outlast an interrupt, because the cleanup and the report need them.
	serving, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	token := secret(cryptorand.Text())
	endpoint, err := s.listen(serving, token, make(chan *connection))
	if err != nil {
		return nil, err
	}
	s.endpoint = endpoint
	s.say("Run this on each of the other servers:\n\n%s\n", s.invitation(networks, token))
	l := &leader{
		Server: s, names: []string{s.Name}, peers: map[string]*connection{}, run: 1 + rand.Int32N(storagetest.MaxID),
	}
	if err := l.gather(ctx, count); err != nil {
		return nil, err
	}
	report, err := l.assess(ctx, networks)
	if err != nil {
		return nil, err
	}
	if s.Device != "" {
		test := &pairs.Test{Device: s.Device, Nodes: l.names, Hosts: l, Progress: s.Progress, Remedy: remedy}
		report.Add(test.Run(ctx)...)
	}
	for _, peer := range l.peers {
		_ = peer.SetDeadline(time.Now().Add(connectTimeout))
		_ = json.NewEncoder(peer).Encode(request{Report: report}) // a server that misses it says so
	}
	return report, s.cleanUpAtExit(ctx)
}

func (s *Server) invitation(networks []v1alpha1.ClusterNetwork, token secret) string {
	var addresses []string
	for _, a := range s.Describe(networks, nil).Spec.Addresses {
		addresses = append(addresses, a.Address)
	}
	command := []string{"quorate", "preflight", strings.Join(addresses, ","), string(token)}
	if s.Device != "" {
		command = append(command, "--storage", s.Device)
	}
	return shellquote.Join(command...)
}

func (l *leader) gather(ctx context.Context, count int) error {
	for len(l.names) < count {
		select {
		case <-ctx.Done():
			return fmt.Errorf("only %d of %d servers took part; they need TCP port %d on this one: %w",
				len(l.names), count, l.Port, context.Cause(ctx))
		case c := <-l.endpoint.joins:
			name := c.peer.Name
			if slices.Contains(l.names, name) {
				return fmt.Errorf("two servers are named %s: change a host name, or give --node", name)
			}
			l.names = append(l.names, name)
			l.peers[name] = c
			l.say("%s has connected (%d of %d).", name, len(l.names), count)
		}
	}
	return nil
}

// call has a server carry out a request. A failure closes the connection, after which that server cleans up by itself.
func (l *leader) call(ctx context.Context, name string, r request) (answer response, err error) {
	if ctx.Err() != nil {
		return answer, context.Cause(ctx)
	}
	peer := l.peers[name]
	if peer == nil {
		return l.handle(ctx, r), nil
	}
	_ = peer.SetDeadline(time.Now().Add(answerTimeout)) // fails only if the connection is closed
	if err = json.NewEncoder(peer).Encode(r); err == nil {
		err = peer.in.Decode(&answer)
	}
	if err != nil {
		_ = peer.Close()
		return answer, fmt.Errorf("%s did not answer: %w", name, err)
	}
	return answer, nil
}

// Ask implements pairs.Hosts.
func (l *leader) Ask(ctx context.Context, name string, step storagetest.Step) v1alpha1.AgentStorageTest {
	node := uint16(slices.Index(l.names, name) + 1)
	answer, err := l.call(ctx, name, request{Step: &stepRequest{Run: l.run, Node: node, Step: step}})
	if err != nil {
		return v1alpha1.AgentStorageTest{Result: v1alpha1.ValidationUnknown, Message: err.Error()}
	}
	return answer.Step
}

// Release implements pairs.Hosts.
func (l *leader) Release(ctx context.Context, name string) error {
	if answer := l.Ask(ctx, name, storagetest.Cleanup); answer.Result != v1alpha1.ValidationPass {
		return errors.New(answer.Message)
	}
	return nil
}
