package nodeagent

import (
	"context"
	"fmt"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/nodeagent/internal/secrets"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/networkname"
)

// startNames lets the type NetworkName write to DNS: in the agent, and not in its guardian.
func (a *agent) startNames(ctx context.Context) error {
	a.secrets = secrets.New(secrets.Config{
		Log: a.log.WithName("secrets"), Cluster: a.opts.Cluster, Objects: a.state.Objects, Settings: a.enroller.Settings,
		Path: a.files.StatePath(secrets.FileName), Problems: a.problems,
	})
	a.secrets.Load()
	a.connectShares()
	t, err := a.types.Get(networkname.Name)
	if err != nil {
		return err
	}
	names, ok := t.(*networkname.Type)
	if !ok {
		return fmt.Errorf("resource type %s is a %T", networkname.Name, t)
	}
	names.Start(ctx, networkname.Options{
		RunDir: a.opts.RunDir, Secret: a.secrets.Get, Timing: networkname.DefaultTiming(), Log: a.log.WithName("names"),
		Tell: func(found []resourcetype.Problem) {
			var list []v1alpha1.AgentProblem
			for _, p := range found {
				list = append(list, v1alpha1.AgentProblem{Reason: p.Reason, Object: p.Object, Message: p.Message})
			}
			a.problems.Set("names", list)
		},
	})
	return nil
}
