package change

import (
	"io"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/operation"
)

// changeOnHost is change while the API is down.
func (s *runner) changeOnHost(c *cobra.Command, r *operation.Plan, progress io.Writer) (late, err error) {
	request, err := r.OnHost(s.Outage(), s.timeout)
	if err != nil {
		return nil, err
	}
	if s.dryRun != "" {
		return nil, nil
	}
	if err := s.confirm(c, r); err != nil {
		return nil, err
	}
	if s.losesData {
		s.DelayExit() // an interrupted command still withdraws its consent
	}
	if err := request.Send(c.Context()); err != nil || !s.wait {
		return nil, err
	}
	return request.Await(c.Context(), progress, s.timeout), nil
}
