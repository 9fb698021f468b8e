package publish

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// migrationFailure is why the group's last live migration from or to this node failed, or "".
func migrationFailure(m *monitor.Migration) string {
	switch m.Phase {
	case monitor.MigrationAborted:
		return state.Truncate(m.Failure, state.MaxProblemText)
	case monitor.MigrationRestarted:
		return state.Truncate("the guest was restarted: "+m.Failure, state.MaxProblemText)
	default:
		return ""
	}
}

// migrationStatus computes status.migration of a resource. The target shows only a migration that has ended in a
// restart.
func migrationStatus(report *monitor.GroupReport, uid string, boot time.Time) *v1alpha1.MigrationStatus {
	m := &report.Migration
	if m.Image.Resource != uid || report.Running == 0 {
		return nil
	}
	status := &v1alpha1.MigrationStatus{
		Target: m.Image.Target, TotalBytes: m.Total, RemainingBytes: m.Remaining, Message: migrationFailure(m),
		StartTime: &metav1.Time{Time: boot.Add(m.Image.Attempt).Truncate(time.Second)},
	}
	switch m.Phase {
	case monitor.MigrationSending:
		status.Phase = v1alpha1.MigrationCopying
	case monitor.MigrationSent, monitor.MigrationCommitted:
		status.Phase = v1alpha1.MigrationSwitching
	case monitor.MigrationAborted:
		status.Phase = v1alpha1.MigrationFailed
	case monitor.MigrationRestarted:
		status.Phase = v1alpha1.MigrationFailed
		status.StartTime = nil // it is on the source's clock
	default:
		return nil
	}
	return status
}
