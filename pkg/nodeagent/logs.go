package nodeagent

import (
	"context"

	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/logserver"
)

// serveLogs answers the requests of kubectl quorate logs.
func (a *agent) serveLogs(ctx context.Context) {
	a.logServer(a.client.Client, a.state.Reader).Run(ctx)
}

func (a *agent) logServer(api logserver.API, objects func() *apicache.Reader) *logserver.Server {
	return logserver.New(logserver.Config{
		Log: a.log.WithName("logs"), NodeName: a.opts.Node, Cluster: a.opts.Cluster, RunDir: a.opts.RunDir, CgroupRoot: a.opts.CgroupRoot,
		Types: a.types, API: api, Objects: objects,
	})
}
