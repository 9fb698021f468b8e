package server

import (
	"cmp"
	"context"
	_ "embed"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/cmd/quorate/internal/standalone/objects"
)

const (
	auditLog = "/var/log/quorate/audit.log"

	eventLifetime = 30 * 24 * time.Hour
	// maxEvents take about 10 MB, so that a group that keeps failing cannot fill etcd.
	maxEvents     = 8000
	pruneInterval = 5 * time.Minute
)

//go:embed auditpolicy.yaml
var auditPolicy []byte

// auditFlags returns none if the log cannot be written, because the API server would then refuse to start.
func (s *Server) auditFlags() []string {
	policy := filepath.Join(RunDir, "audit-policy.yaml")
	dirErr := os.MkdirAll(filepath.Dir(auditLog), 0o700)
	file, openErr := os.OpenFile(auditLog, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err := cmp.Or(dirErr, openErr, file.Close(), os.WriteFile(policy, auditPolicy, 0o600)); err != nil {
		s.log.Error("Failed to open the audit log; changes are not recorded until the API restarts", "error", err)
		return nil
	}
	return []string{
		"--audit-policy-file=" + policy, "--audit-log-path=" + auditLog, "--audit-log-maxsize=10", "--audit-log-maxbackup=4",
	}
}

// metricsFlags returns none if the port is taken, because the manager would then exit.
func (s *Server) metricsFlags() []string {
	address := ":" + strconv.Itoa(objects.MetricsPort)
	dir, linkErr := s.pki.LinkMetricsDir()
	listener, err := (&net.ListenConfig{}).Listen(context.Background(), "tcp", address)
	if err == nil {
		err = cmp.Or(listener.Close(), linkErr)
	}
	if err != nil {
		s.log.Error("Failed to set up the metrics; they are unavailable until the API restarts", "error", err)
		return nil
	}
	return []string{"--metrics-bind-address=" + address, "--metrics-cert-dir=" + dir}
}

func (r *reconciler) pruneEvents(ctx context.Context) error {
	api, err := r.client()
	if err != nil {
		return err
	}
	var events corev1.EventList
	if err := api.List(ctx, &events); err != nil {
		return err
	}
	for _, e := range surplusEvents(events.Items, maxEvents, time.Now()) {
		if err := api.Delete(ctx, &e); client.IgnoreNotFound(err) != nil {
			return err
		}
	}
	return nil
}

// surplusEvents returns the expired Events, because etcd restarts their lifetime at each start. Beyond the limit, it
// adds the oldest Events of the objects that have the most, so that a noisy one does not erase the others' history.
func surplusEvents(events []corev1.Event, limit int, now time.Time) (surplus []corev1.Event) {
	slices.SortFunc(events, func(a, b corev1.Event) int { return b.CreationTimestamp.Compare(a.CreationTimestamp.Time) })
	seen := map[[3]string]int{}
	var byAge [][]corev1.Event // the newest Event of each object, then the second newest, and so on
	for _, e := range events {
		if now.Sub(e.CreationTimestamp.Time) > eventLifetime {
			surplus = append(surplus, e)
			continue
		}
		object := [3]string{e.InvolvedObject.Kind, e.InvolvedObject.Namespace, e.InvolvedObject.Name}
		if seen[object] == len(byAge) {
			byAge = append(byAge, nil)
		}
		byAge[seen[object]] = append(byAge[seen[object]], e)
		seen[object]++
	}
	kept := slices.Concat(byAge...)
	return append(surplus, kept[min(limit, len(kept)):]...)
}
