package nodeagent

import (
	"context"

	"github.com/quorate/quorate/pkg/nodeagent/internal/logserver"
)

// serveLogs answers the requests of kubectl quorate logs.
func (a *agent) serveLogs(ctx context.Context) {
	logserver.New(logserver.Config{
		Log: a.log.WithName("logs"), NodeName: a.opts.Node, Cluster: a.opts.Cluster, RunDir: a.opts.RunDir, CgroupRoot: a.opts.CgroupRoot,
		Types: a.types, API: a.client.Client, Objects: a.cachedObjects,
	}).Run(ctx)
}
