package nodeagent

import "github.com/quorate/quorate/pkg/nodeagent/internal/strays"

func (a *agent) initStrays() {
	a.strays = strays.New(strays.Config{
		Log: a.log.WithName("strays"), NodeName: a.opts.Node, Cluster: a.opts.Cluster, Types: a.types, Monitor: a.monitor.Monitor,
		Problems: a.problems, Objects: a.state.Objects, Settings: a.enroller.Settings, Adopted: a.core.GenerationBegun,
		History: a.history, OtherManager: func() string { return strays.OtherManager("/") },
	})
	a.state.Subscribe(a.strays.Inputs())
}
