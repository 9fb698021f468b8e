package postgres

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/audit/collect"
	"github.com/quorate/quorate/test/internal/e2etest"
)

// localAuditFinds runs quorate-agent audit --local on a host, and compares the invariants of its findings.
func (s *scene) localAuditFinds(host, want string) {
	s.Helper()
	report, err := collect.ParseLocalReport([]byte(s.withData(host, "quorate-agent audit --local --for 8s -o json 2>/dev/null || true")))
	s.Must(err)
	var got []string
	for _, f := range report.Verdict.Findings {
		s.Logf("%s: %s %s: %s: %s", host, f.Severity, f.Invariant, f.Object, f.Message)
		got = append(got, f.Invariant)
	}
	if strings.Join(got, " ") != want {
		s.Errorf("%s: got %+v, want %q; primaries: %+v", host, report.Verdict.Findings, want, report.Host.Primaries)
	}
}

func TestLocalAudit(t *testing.T) {
	s := newDatabase(t, func(bed *e2etest.Suite, t *testing.T) *e2etest.Test {
		return bed.BeginUnaudited(t, "it plants violations")
	})
	primary, standbys, err := s.db.Settle(s.Ctx)
	s.Must(err)
	s.localAuditFinds(primary, "")

	s.withData(primary, `echo "synchronous_standby_names = '\"`+standbys[0]+`\"'" >>$data/postgresql.auto.conf`)
	s.localAuditFinds(primary, "S11")
	s.withData(primary, `sed -i '$d' $data/postgresql.auto.conf`)

	// Without its agent, a host loses its lease. Its standby may keep running, but not as a primary.
	s.Must(s.StopProcess(s.Ctx, standbys[0], "agent"))
	s.localAuditFinds(standbys[0], "")
	s.sql(standbys[0], "SELECT pg_promote()")
	s.localAuditFinds(standbys[0], "S4 S9")
}
