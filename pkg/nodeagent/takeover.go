package nodeagent

import (
	"context"
	"fmt"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/enrol"
	"github.com/quorate/quorate/pkg/nodeagent/internal/publish"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// takeoverPatience covers roles and Secrets that an upgrade applies after the pods.
const takeoverPatience = 10 * time.Second

// CheckTakeover says why an agent with these options must not replace the running one. It changes nothing.
func CheckTakeover(ctx context.Context, opts Options, running *LocalStatus) error {
	files := &state.Files{StateDir: opts.StateDir, RunDir: opts.RunDir}
	if settings, err := ownSettings(files, &opts); err != nil || settings == nil {
		return err // an agent that has never joined has nothing to lose
	}
	if _, err := files.LoadPersistent(); err != nil {
		return err
	}
	api, err := apicache.New(apicache.Config{
		Log: opts.Log, Kubeconfig: opts.Kubeconfig, ServiceAccount: opts.ServiceAccount, Servers: opts.Servers,
	})
	if err != nil {
		return err
	}
	defer api.Close()
	// The running agent's token has ended with its pod, but a refusal shows that the server is there.
	serverAnswers := running.ReachesAPI || running.APIErrorReason == v1alpha1.ReasonCredentialsRejected
	for deadline := time.Now().Add(takeoverPatience); ; {
		err := checkAPI(ctx, api.Client(), opts.Cluster)
		if err == nil || apicache.IsOutage(err) && !serverAnswers {
			return nil
		}
		if time.Now().After(deadline) || tick.Sleep(ctx, time.Second) != nil {
			return err
		}
	}
}

func checkAPI(ctx context.Context, api *kube.Client, name string) error {
	ctx, cancel := context.WithTimeout(ctx, takeoverPatience)
	defer cancel()
	var cluster v1alpha1.Cluster
	err := api.Get(ctx, kube.Key{Name: name}, &cluster)
	if apierrors.IsNotFound(err) {
		return nil // after a loss of the objects, their recovery needs an agent with credentials
	}
	if err != nil {
		return fmt.Errorf("reading Cluster %s: %w", name, err)
	}
	return enrol.CheckKey(ctx, &apicache.Reader{Server: api}, &cluster)
}

// ownSettings returns the stored settings, if there are any, and refuses those of another node.
func ownSettings(files *state.Files, opts *Options) (*state.Settings, error) {
	settings, err := files.LoadSettings()
	if err == nil && settings != nil && (settings.NodeName != opts.Node || settings.Cluster != opts.Cluster) {
		err = fmt.Errorf("the state directory %s belongs to node %s of cluster %s, "+
			"but the agent was started for node %s of cluster %s",
			opts.StateDir, settings.NodeName, settings.Cluster, opts.Node, opts.Cluster)
	}
	return settings, err
}

// Standing is what the agent's supervisor needs to know.
type Standing struct {
	Quorate         bool
	FunctionalLevel int
	// Removed says that the host runs nothing, and has no Cluster or no Node.
	Removed bool
	// Dispensable says that the host runs nothing, and that most members reach the API server without it.
	Dispensable bool
}

func (a *agent) standing(o *publish.Observation) Standing {
	s := o.Snapshot
	idle := !slices.ContainsFunc(o.Reports, func(r monitor.GroupReport) bool { return r.Running > 0 })
	if s.Settings == nil {
		return Standing{Removed: idle}
	}
	st := Standing{Quorate: s.Keeping, FunctionalLevel: int(s.Settings.FunctionalLevel)}
	if w := a.state.Reader(); w != nil && idle {
		cluster, clusterErr := w.Cluster(a.opts.Cluster)
		node, nodeErr := w.Node(a.opts.Node)
		st.Removed = clusterErr == nil && nodeErr == nil && (cluster == nil || node == nil)
	}
	if s.Keeping && s.View != nil && idle {
		managed := slices.DeleteFunc(slices.Clone(s.View.Members), func(m model.Member) bool {
			peer, _ := s.Peer(m.ID)
			return !peer.ReachesAPI
		})
		st.Dispensable = 2*len(managed) > len(s.View.Members)
	}
	return st
}
