package nodeagent

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/diagnosis"
	"github.com/quorate/quorate/pkg/nodeagent/internal/netwatch"
	"github.com/quorate/quorate/pkg/nodeagent/internal/peerlink"
	"github.com/quorate/quorate/pkg/nodeagent/internal/renewal"
)

// warningsInterval is how often the warnings of online resources are copied to the Node's problems.
const warningsInterval = 5 * time.Second

// initAPI builds the connection to the API server, and the components that diagnose it.
func (a *agent) initAPI() error {
	log := a.log.WithName("api")
	a.api.identity = diagnosis.NewIdentity(diagnosis.IdentityConfig{
		Log: log, NodeName: a.opts.Node, API: &a.api, Snapshot: a.member.Snapshot, Addresses: hostAddresses, Problems: a.problems,
	})
	connection, err := apicache.New(apicache.Config{
		Log: log, NodeName: a.opts.Node, Cluster: a.opts.Cluster, Identity: a.api.identity,
		Kubeconfig: a.opts.Kubeconfig, ServiceAccount: a.opts.ServiceAccount, Servers: a.opts.Servers,
		Observer: a.core, FastProbes: func() bool { s := a.enroller.Settings(); return s != nil && s.Autonomy },
	})
	if err != nil {
		return err
	}
	a.api.Connection, a.client.Client = connection, connection.Client()
	a.api.certificates = diagnosis.NewCertificates(diagnosis.CertificatesConfig{
		Own: connection.ClientCertificate, Settings: a.enroller.Settings, Now: connection.ServerTime, Problems: a.problems, OnChange: a.nodeChanged,
	})
	var channel *peerlink.Channel
	a.api.relay = diagnosis.NewRelay(diagnosis.RelayConfig{
		Snapshot: a.member.Snapshot, LastError: connection.LastError, OnChange: a.nodeChanged,
		Send: func(to model.NodeID, key string, data []byte) { channel.Send(to, key, data) },
	})
	channel = a.links.Channel(diagnosis.RelayChannel, peerlink.ChannelConfig{Needed: a.api.relay.Needed, OnMessage: a.api.relay.Receive})
	a.state.Subscribe(a.api.identity.Inputs(), a.api.relay.Inputs())
	return nil
}

func hostAddresses() ([]netip.Addr, error) {
	interfaces, err := netwatch.InterfacesByAddress()
	return slices.Collect(maps.Keys(interfaces)), err
}

// diagnose runs the components of package diagnosis, and the renewal of the client certificate, until ctx ends.
func (a *agent) diagnose(ctx context.Context) {
	var loops sync.WaitGroup
	defer loops.Wait()
	renewer := renewal.Renewer{Log: a.log.WithName("api"), Kubeconfig: a.opts.Kubeconfig, Servers: a.api.Servers(), Now: a.api.ServerTime}
	for _, loop := range []func(context.Context){a.api.identity.Run, a.api.certificates.Run, a.api.relay.Run, renewer.Run} {
		loops.Go(func() { loop(ctx) })
	}
	for tick.Sleep(ctx, tick.Until(warningsInterval)) == nil {
		a.problems.Set("warnings", a.monitor.Warnings())
	}
}
