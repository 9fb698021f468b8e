package inspect

import (
	"errors"
	"testing"

	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
	"github.com/quorate/quorate/pkg/overview"
)

func TestBalancerExit(t *testing.T) {
	unverified := overview.Finding{Severity: overview.Notice, Unverified: true}
	for name, tc := range map[string]struct {
		first, second overview.Finding
		want          error
	}{
		"notices":          {overview.Finding{Severity: overview.Notice}, overview.Finding{Severity: overview.Notice}, nil},
		"missing evidence": {unverified, unverified, cli.ExitError(cli.ExitFailed)},
		"also a warning":   {unverified, overview.Finding{Severity: overview.Warning}, cli.ExitError(cli.ExitFound)},
	} {
		list := []overview.Balancer{{Findings: []overview.Finding{tc.first}}, {Findings: []overview.Finding{tc.second}}}
		if got := balancerExit(list); !errors.Is(got, tc.want) {
			t.Errorf("%s: got %v, want %v", name, got, tc.want)
		}
	}
}
