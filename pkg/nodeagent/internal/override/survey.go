package override

import (
	"context"
	"errors"
	"net"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"time"

	"github.com/quorate/quorate/internal/hostview"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/pkg/localapi"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// probeTimeout is how long a host has to accept or refuse a connection.
const probeTimeout = time.Second

var errNotJoined = localapi.Refused("this host has not joined a cluster")

// Survey reports which hosts this one hears. It also tries to connect to the nodes in probe, because a host whose agent has
// stopped sends no heartbeats, but still has its data and may still run resources.
func Survey(ctx context.Context, snapshot func() *state.Snapshot, probe []string) (*hostview.Survey, error) {
	settings := snapshot().Settings
	if settings == nil {
		return nil, errNotJoined
	}
	answers := knock(ctx, settings, probe)

	s := snapshot() // the probes may have taken a while
	if s.Settings == nil {
		return nil, errNotJoined
	}
	survey := &hostview.Survey{Node: s.Settings.NodeName, Quorum: s.Acting, Answers: answers}
	survey.Silent, survey.Situation = Absence(s)
	if s.Acting {
		survey.Situation = ""
	}

	for _, n := range s.Settings.Nodes {
		switch {
		case n.ID == s.Self.ID:
		case !slices.Contains(survey.Silent, n.Name):
			answers[n.Name] = survey.Node + " receives its heartbeats"
		case s.Acting && s.View.Has(n.ID):
			answers[n.Name] = "it is a member of the cluster"
		}
	}
	return survey, nil
}

// Absence returns the nodes whose heartbeats do not arrive. It also describes the situation for a host that has no quorum.
func Absence(s *state.Snapshot) (silent []string, situation string) {
	var voters []string
	handedOver := false
	for _, n := range s.Settings.Nodes {
		votes := s.Committed != nil && slices.Contains(s.Committed.Voters, n.ID)
		if n.ID == s.Self.ID {
			handedOver = n.Votes > 0 && !votes
			continue
		}
		if peer, _ := s.Peer(n.ID); peer.Heard && !peer.Silent {
			continue
		}
		silent = append(silent, n.Name)
		if votes {
			voters = append(voters, n.Name)
		}
	}
	slices.Sort(silent)
	slices.Sort(voters)

	situation = problem.Situation(s.Settings.NodeName, silent, nil)
	if len(silent) == 0 {
		return nil, situation
	}

	// The votes follow the hosts that are up. A record without this host therefore shows that its voters went on after this host.
	if handedOver && len(voters) > 0 {
		return silent, problem.Situation(s.Settings.NodeName, silent, voters)
	}
	return silent, situation + ", which may still run or have newer data"
}

// CheckGone refuses to force quorum unless the operator has named exactly the nodes that are silent now.
func CheckGone(s *state.Snapshot, gone []string) error {
	if s.Settings == nil {
		return errNotJoined
	}
	if s.Excluded {
		return localapi.Refused("the other hosts have excluded %s and keep running: repair the problems that quorate-agent status lists", s.Settings.NodeName)
	}

	silent, _ := Absence(s)
	for _, name := range gone {
		if !slices.Contains(silent, name) {
			return localapi.Refused("%s is not among the hosts that %s misses", name, s.Settings.NodeName)
		}
	}
	for _, name := range silent {
		if !slices.Contains(gone, name) {
			return localapi.Refused("%s is silent too, and may still run: start it, or power it off and name it as well", name)
		}
	}
	return nil
}

// knock connects to the heartbeat port at all addresses of the named nodes, and returns those that answer, with the evidence.
// A refused connection is an answer: it comes from the host's kernel.
func knock(ctx context.Context, settings *state.Settings, names []string) map[string]string {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()

	var mu sync.Mutex
	var probes sync.WaitGroup
	answers := map[string]string{}
	for _, n := range settings.Nodes {
		if n.ID == settings.Self || !slices.Contains(names, n.Name) {
			continue
		}
		for _, address := range n.Addresses {
			probes.Go(func() {
				conn, err := new(net.Dialer).DialContext(ctx, "tcp", net.JoinHostPort(address, strconv.Itoa(int(settings.Port))))
				if err == nil {
					_ = conn.Close()
				} else if !errors.Is(err, syscall.ECONNREFUSED) {
					return
				}

				mu.Lock()
				defer mu.Unlock()
				answers[n.Name] = "a host answers at its address " + address
			})
		}
	}
	probes.Wait()
	return answers
}
