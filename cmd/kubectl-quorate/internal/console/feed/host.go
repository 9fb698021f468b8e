package feed

import (
	"context"
	"time"

	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/load"
	"github.com/quorate/quorate/internal/hostview"
	"github.com/quorate/quorate/internal/tick"
)

// pollHost sends the local agent's state while the API is down, and nil once it is back.
func (l *Live) pollHost(ctx context.Context, outages chan<- *hostview.State) {
	for tick.Sleep(ctx, time.Second) == nil {
		if shown, _ := l.Current(); shown.ReachesAPI() {
			continue
		}
		select {
		case outages <- l.env.CurrentOutage(ctx):
		case <-ctx.Done():
		}
	}
}

// takeHost keeps the host's last state, marked as outdated, until the API server has replaced it.
func (l *Live) takeHost(host *hostview.State) {
	if host == nil && l.host != nil && l.mirror.Err() != nil {
		host = new(*l.host)
		host.Doubt = "the console is reconnecting"
	}
	l.host = host
}

func (l *Live) state() *State {
	if l.host == nil {
		return l.mirrored()
	}
	return &State{
		Objects:       load.FromHost(l.host, l.env.Namespace),
		Namespace:     l.env.Namespace,
		Silence:       load.HostFreshness(l.host).Silence(l.cluster),
		EventsProblem: "the API is down",
	}
}

// ReachesAPI reports whether the console can send requests to the API server.
func (s *State) ReachesAPI() bool {
	return s.Disconnected == "" && s.Silence.API.IsZero() && s.Silence.Host == ""
}
