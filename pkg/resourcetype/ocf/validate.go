package ocf

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/ocf"
)

// hostCheckLevel makes validate-all check this host, and not only the parameters (OCF 1.1, "Check levels").
const hostCheckLevel = "10"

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
// agents get it wrong. Only the exit codes that name a fault of the configuration or the host prevent the start.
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
