package preflight

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"strings"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/storagetest"
	"github.com/quorate/quorate/internal/storagetest/probe"
	"github.com/quorate/quorate/pkg/assessment"
	"github.com/quorate/quorate/pkg/model"
)

// Server is this host's part in a validation.
type Server struct {
	Name string
	Port int
	// Device is the only disk that this server tests. It may be empty.
	Device string
	// Findings are the results of the host's own checks.
	Findings []assessment.Finding
	// Describe returns the Node that the host would become, with the status that its agent would report.
	Describe func(networks []v1alpha1.ClusterNetwork, others []v1alpha1.Node) *v1alpha1.Node
	// Open is probe.Open.
	Open     func(device string, run int32, node model.NodeID) (*probe.Disk, error)
	Progress io.Writer

	// bind is the address to listen on. Only tests set it.
	bind     string
	endpoint *endpoint
	// disk is open from a passed inspection until the cleanup.
	disk *probe.Disk
}

// Join takes part in a validation, and returns its report. addresses are the leader's, separated by commas.
func (s *Server) Join(ctx context.Context, addresses, token string) (report *assessment.Report, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if s.endpoint, err = s.listen(ctx, secret(token), nil); err != nil {
		return nil, err
	}
	leader, err := s.connect(ctx, addresses)
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { _ = leader.Close() })
	defer func() { err = errors.Join(err, s.cleanUpAtExit(ctx)) }()
	s.say("Connected to %s, which runs the checks when all servers have connected.", leader.peer.Name)
	for {
		var r request
		err := leader.in.Decode(&r)
		if err == nil && r.Report != nil {
			return r.Report, nil
		}
		if err == nil {
			err = json.NewEncoder(leader).Encode(s.handle(ctx, r))
		}
		if err != nil {
			cause := cmp.Or(context.Cause(ctx), err)
			return nil, fmt.Errorf("the validation ended without a report; see the output on %s: %w", leader.peer.Name, cause)
		}
	}
}

func (s *Server) connect(ctx context.Context, addresses string) (*connection, error) {
	var failures error
	for address := range strings.SplitSeq(addresses, ",") {
		if _, err := netip.ParseAddr(address); err != nil {
			return nil, fmt.Errorf("%q is not an IP address: copy the whole command that the first server prints", address)
		}
		leader, err := s.endpoint.dial(ctx, "", address, true)
		if err == nil {
			return leader, nil
		}
		failures = errors.Join(failures, err)
	}
	return nil, fmt.Errorf("connecting to the first server failed; "+
		"check that the command still runs there, and that TCP port %d is open: %w", s.Port, failures)
}

func (s *Server) handle(ctx context.Context, r request) response {
	var answer response
	switch {
	case r.Survey != nil:
		answer.Node = s.Describe(r.Survey.Networks, r.Survey.Others)
		answer.Findings = s.Findings
	case r.Step != nil:
		// A step is never abandoned, so that no command can follow the cleanup.
		answer.Step = s.step(context.WithoutCancel(ctx), r.Step)
	default:
		s.endpoint.probe(ctx, r.Links)
		answer.Links = r.Links
	}
	answer.Time = time.Now()
	return answer
}

func (s *Server) step(ctx context.Context, r *stepRequest) v1alpha1.AgentStorageTest {
	var outcome probe.Outcome
	switch {
	case r.Step == storagetest.Cleanup:
		outcome = s.cleanUp(ctx)
	case s.disk != nil:
		outcome = s.disk.Do(ctx, r.Step)
	case r.Step == storagetest.Inspect:
		outcome = s.inspect(ctx, r)
	default:
		outcome = probe.OutcomeOf(errors.New("the disk has not passed its inspection"))
	}
	result := v1alpha1.AgentStorageTest{Result: outcome.Result, Message: outcome.Message}
	if s.disk != nil {
		result.Identity = s.disk.Identity
		result.SizeBytes = s.disk.Size
	}
	return result
}

// inspect keeps the disk open only if it is free and blank. No step can write to any other.
func (s *Server) inspect(ctx context.Context, r *stepRequest) probe.Outcome {
	if s.Device == "" {
		return probe.OutcomeOf(errors.New("its command has no --storage: copy the whole command"))
	}
	disk, err := s.Open(s.Device, r.Run, model.NodeID(r.Node))
	if err != nil {
		return probe.OutcomeOf(err)
	}
	outcome := disk.Do(ctx, storagetest.Inspect)
	if outcome.Result == v1alpha1.ValidationPass {
		s.disk = disk
	} else {
		_ = disk.Data.Close() // nothing was written
	}
	return outcome
}

// cleanUp removes the keys and the marker of all servers. After a failure the disk stays open for another attempt.
func (s *Server) cleanUp(ctx context.Context) probe.Outcome {
	if s.disk == nil {
		return probe.Outcome{Result: v1alpha1.ValidationPass}
	}
	outcome := s.disk.Do(ctx, storagetest.Cleanup)
	if outcome.Result == v1alpha1.ValidationPass {
		_ = s.disk.Data.Close() // all writes were synchronous
		s.disk = nil
	}
	return outcome
}

func (s *Server) cleanUpAtExit(ctx context.Context) error {
	if outcome := s.cleanUp(context.WithoutCancel(ctx)); outcome.Result != v1alpha1.ValidationPass {
		return fmt.Errorf("the cleanup failed (%s); %s", outcome.Message, remedy)
	}
	return nil
}

func (s *Server) say(format string, args ...any) {
	_, _ = fmt.Fprintf(s.Progress, format+"\n", args...)
}
