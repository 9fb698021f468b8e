package logserver

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/hostview"
	"github.com/quorate/quorate/internal/lastoutput"
	"github.com/quorate/quorate/internal/logcrypt"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/validation"
)

// status returns the answer to a request.
func (s *Server) status(ctx context.Context, request *v1alpha1.LogRequest) v1alpha1.LogRequestStatus {
	out, err := s.Output(ctx, &hostview.OutputRequest{
		Namespace: request.Namespace, Name: request.Spec.ResourceName, Lines: int(request.Spec.TailLines),
	})
	if err != nil {
		return failed(err)
	}
	if out.Result == v1alpha1.LogNotApplicable {
		return v1alpha1.LogRequestStatus{Result: out.Result}
	}
	sealed, err := logcrypt.Seal(request, out.Text)
	if err != nil {
		return failed(err)
	}
	return v1alpha1.LogRequestStatus{Result: out.Result, Output: sealed}
}

// Output returns the end of a resource's output on this host.
func (s *Server) Output(ctx context.Context, request *hostview.OutputRequest) (*hostview.Output, error) {
	inst, err := s.instance(kube.Key{Namespace: request.Namespace, Name: request.Name})
	if err != nil {
		return nil, err
	}
	source := s.cfg.Types.Output(inst)
	if source == (resourcetype.OutputSource{}) {
		return &hostview.Output{Result: v1alpha1.LogNotApplicable}, nil
	}
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	query := lastoutput.Query{Lines: request.Lines, Bytes: v1alpha1.MaxLogBytes, Annotated: true}
	tail, err := lastoutput.Read(ctx, source, query)
	if err != nil {
		return nil, fmt.Errorf("reading the output: %w", err)
	}
	if tail.Truncated {
		return &hostview.Output{Result: v1alpha1.LogTruncated, Text: tail.Text}, nil
	}
	return &hostview.Output{Result: v1alpha1.LogReturned, Text: tail.Text}, nil
}

func failed(err error) v1alpha1.LogRequestStatus {
	return v1alpha1.LogRequestStatus{Result: v1alpha1.LogFailed, Message: state.Truncate(err.Error(), state.MaxProblemText)}
}

// instance describes a resource to its type, if this host would run it. Anyone who can create a Resource can name any systemd unit in
// it. Only a namespace that may start that unit, and so is root on the host, may read its journal.
func (s *Server) instance(key kube.Key) (*resourcetype.Instance, error) {
	objects := s.cfg.Objects()
	if objects == nil {
		return nil, errors.New("this host has no copy of the cluster's state yet")
	}
	r, err := objects.Resource(key)
	if err != nil {
		return nil, err
	}
	if r == nil {
		return nil, fmt.Errorf("there is no resource %s", key)
	}
	group, err := objects.Group(kube.Key{Namespace: r.Namespace, Name: r.Spec.GroupName})
	if err != nil {
		return nil, err
	}
	cluster, err := objects.Cluster(s.cfg.Cluster)
	if err != nil {
		return nil, err
	}
	if group == nil || cluster == nil || group.Spec.ClusterName != cluster.Name {
		return nil, fmt.Errorf("resource %s is not in a group of this node's cluster", key)
	}
	if !apicache.Accepted(r) || !validation.AllowedBy(cluster)(r) {
		return nil, fmt.Errorf("resource %s is not accepted, or the Cluster does not allow it: see its Accepted condition", key)
	}
	spec, err := json.Marshal(r.Spec)
	if err != nil {
		return nil, fmt.Errorf("encoding the spec of %s: %w", key, err)
	}
	return &resourcetype.Instance{
		Type: string(r.Spec.Type), Spec: spec, RunDir: s.cfg.RunDir, CgroupRoot: s.cfg.CgroupRoot,
		Resource: resourcetype.Identity{UID: r.Identity(), Namespace: r.Namespace, Name: r.Name},
		Group:    resourcetype.Identity{UID: group.Identity(), Namespace: group.Namespace, Name: group.Name},
	}, nil
}
