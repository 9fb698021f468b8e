package load

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	"k8s.io/client-go/rest"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
)

// LeaseReading is the result of one request for a Lease.
type LeaseReading struct {
	// Renewal identifies the last renewal. It is zero if the Lease is missing or forbidden.
	Renewal time.Time
	// Age of that renewal by the API server's clock, accurate to a second.
	Age       time.Duration
	forbidden bool
	// etcdFull says that the Lease is overdue because the API server refuses writes.
	etcdFull bool
}

// LeaseGetter reads a Lease of the system namespace.
type LeaseGetter func(ctx context.Context, name string) (LeaseReading, error)

// newLeaseGetter uses plain HTTP because client-go does not expose the Date header of a response.
func newLeaseGetter(env *cli.Env) (LeaseGetter, error) {
	config, err := env.RESTConfig()
	if err != nil {
		return nil, err
	}
	connection, err := rest.HTTPClientFor(config)
	if err != nil {
		return nil, fmt.Errorf("creating the API client: %w", err)
	}
	server, _, err := rest.DefaultServerUrlFor(config)
	if err != nil {
		return nil, fmt.Errorf("creating the API client: %w", err)
	}
	leases := server.JoinPath("apis", coordinationv1.SchemeGroupVersion.String(), "namespaces", v1alpha1.SystemNamespace, "leases")
	api, err := env.Client()
	if err != nil {
		return nil, err
	}
	probe := writeProbe{api: api}
	return func(ctx context.Context, name string) (LeaseReading, error) {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, leases.JoinPath(name).String(), http.NoBody)
		if err != nil {
			return LeaseReading{}, err
		}
		response, err := connection.Do(request)
		if err != nil {
			return LeaseReading{}, err
		}
		defer func() { _ = response.Body.Close() }()
		reading, err := decodeLease(response)
		reading.etcdFull = name == ManagerLease && reading.Age >= SilenceTimeout && probe.etcdFull(ctx)
		return reading, err
	}, nil
}

// decodeLease computes the age from two timestamps that the API server writes: the Date header and the time of the last
// write in managedFields. The clocks of the client and of the Lease's holder are only fallbacks.
func decodeLease(response *http.Response) (LeaseReading, error) {
	switch response.StatusCode {
	case http.StatusOK:
	case http.StatusNotFound, http.StatusForbidden:
		return LeaseReading{forbidden: response.StatusCode == http.StatusForbidden}, nil
	default:
		return LeaseReading{}, fmt.Errorf("reading a Lease: %s", response.Status)
	}
	var lease coordinationv1.Lease
	if err := json.NewDecoder(response.Body).Decode(&lease); err != nil || lease.Spec.RenewTime == nil {
		return LeaseReading{}, err
	}
	var written time.Time
	for _, entry := range lease.ManagedFields {
		if entry.Time != nil && entry.Time.After(written) {
			written = entry.Time.Time
		}
	}
	if written.IsZero() {
		written = lease.Spec.RenewTime.Time
	}
	now, err := http.ParseTime(response.Header.Get("Date"))
	if err != nil {
		now = time.Now()
	}
	return LeaseReading{Renewal: lease.Spec.RenewTime.Time, Age: now.Sub(written)}, nil
}
