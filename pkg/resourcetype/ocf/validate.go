package ocf

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/crm/standin"
	"github.com/quorate/quorate/pkg/ocf"
)

// hostCheckLevel makes validate-all check this host, and not only the parameters (OCF 1.1, "Check levels").
const hostCheckLevel = "10"

// usable returns the meta-data of an agent that can run this resource.
func (s *subject) usable(ctx context.Context) (*ocf.Metadata, error) {
	if err := s.agent.Usable(s.promotable()); err != nil {
		return nil, err
	}
	meta, err := s.known.of(ctx, s.agent)
	if err != nil || !s.promotable() {
		return meta, err
	}
	if !meta.Promotable() {
		return nil, fmt.Errorf("the meta-data of %s does not list the actions promote and demote: remove spec.ocf.promotable, or use another agent", s.agent)
	}
	script, err := os.ReadFile(s.agent.Path())
	if err != nil {
		return nil, err
	}
	if command := standin.Bypass(script); command != "" {
		return nil, fmt.Errorf("%s calls %s by its absolute path, which bypasses Quorate's stand-in: make it use PATH or HA_SBIN_DIR", s.agent, command)
	}
	return meta, nil
}

// checkParameters compares the parameters with the meta-data. A value of the wrong type is only a warning, because many agents
// accept more than they declare. The values of secret parameters are not looked at.
func (s *subject) checkParameters(meta *ocf.Metadata) (mistakes, warnings []error) {
	given, secret := s.given(), map[string]bool{}
	for _, p := range s.spec.OCF.SecretParameters {
		given[p.Name], secret[p.Name] = "", true
	}
	for _, err := range meta.CheckParameters(given) {
		switch mismatch, is := errors.AsType[*ocf.TypeError](err); {
		case !is:
			mistakes = append(mistakes, err)
		case !secret[mismatch.Parameter]:
			warnings = append(warnings, err)
		}
	}
	return mistakes, warnings
}

// validate runs validate-all before a start, when the disks that the agent needs are mounted. Pacemaker does not run it, so some
// agents get it wrong. Only the exit codes that name a fault of the configuration or the host count as errors.
func (s *subject) validate(ctx context.Context, meta *ocf.Metadata) error {
	if !meta.Has("validate-all") {
		return nil
	}
	timeout, _ := s.pending()
	err := s.validateAll(ctx, timeout)
	s.record.Validated = err == nil
	failure, told := errors.AsType[*ocf.Error](err)
	if told && !slices.Contains([]ocf.Code{ocf.ErrArgs, ocf.ErrPermission, ocf.ErrInstalled, ocf.ErrConfigured}, failure.Code) {
		s.inst.Log.Info("The OCF agent's validate-all failed; starting anyway", "resource", s.inst.Resource.String(), "reason", err.Error())
		return nil
	}
	return err
}

func (s *subject) validateAll(ctx context.Context, timeout time.Duration) error {
	return s.run(ctx, ocf.Call{Action: "validate-all", Timeout: timeout, Env: []string{"OCF_CHECK_LEVEL=" + hostCheckLevel}})
}
