package cli

import (
	"context"
	"errors"
	"os"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/hostview"
	"github.com/quorate/quorate/internal/pki"
	"github.com/quorate/quorate/internal/problem"
)

// ErrAPIDown is the result of a command that this host's copy of the cluster cannot serve.
var ErrAPIDown = errors.New("the cluster's API is unreachable, and this command needs it; workloads do not, " +
	"and you can still inspect the cluster, drain a node, promote a replica, or move, stop and start a whole group" +
	"\nnext: " + problem.RestoreAPI)

// agentTimeout limits a question to the local agent.
const agentTimeout = 3 * time.Second

// outage is the result of the one check that a command makes at its start.
type outage struct {
	once  sync.Once
	state *hostview.State
	// onFound tells the user.
	onFound func(*hostview.State)
}

var host = pki.Host{Dir: pki.HostDir}

// OnOwnHost reports whether the command manages a standalone cluster from one of its hosts, with root's credentials.
// Only then may the local agent answer in place of the API server.
func (env *Env) OnOwnHost() bool {
	flags := env.connection
	redirected := *flags.KubeConfig+*flags.APIServer+*flags.Context+*flags.Impersonate+*flags.AuthInfoName != ""
	if !env.standalone || redirected || os.Getenv("KUBECONFIG") != host.AdminKubeconfig() {
		return false
	}
	config, err := flags.ToRawKubeConfigLoader().ClientConfig()
	servers := host.Servers()
	return err == nil && len(servers) > 0 && config.Host == servers[0]
}

// Outage returns the local agent's state if the API was down when the command began, and otherwise nil.
func (env *Env) Outage() *hostview.State {
	o := env.outage
	if o == nil {
		return nil
	}
	o.once.Do(func() {
		if o.state = env.CurrentOutage(context.Background()); o.state != nil {
			o.onFound(o.state)
		}
	})
	return o.state
}

// CurrentOutage is Outage for commands that keep running.
func (env *Env) CurrentOutage(ctx context.Context) *hostview.State {
	if !env.OnOwnHost() || hostview.Listens(ctx, host.Servers()) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, agentTimeout)
	defer cancel()
	state, err := AskAgent[hostview.State](ctx, hostview.OpState, struct{}{})
	if err != nil {
		return nil // the command then reports that the API is unreachable
	}
	if env.Cluster != "" && env.Cluster != state.Objects.Name {
		return nil
	}
	return state
}

// IgnoreOutage makes the command use the API server from now on, whatever Outage has found.
func (env *Env) IgnoreOutage() { env.outage = nil }
