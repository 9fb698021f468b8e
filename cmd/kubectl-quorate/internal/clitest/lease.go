package clitest

import (
	"context"
	"sync"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"github.com/quorate/quorate/api/v1alpha1"
)

// Renewals of the manager's Lease pause while a test holds this lock.
var Renewals sync.Mutex

// renewLease stands in for a leading manager, without which every status is Unknown.
func renewLease(ctx context.Context, api client.Client) error {
	Renewals.Lock()
	defer Renewals.Unlock()
	lease := &coordinationv1.Lease{
		ObjectMeta: metav1.ObjectMeta{Namespace: v1alpha1.SystemNamespace, Name: "quorate-manager"},
	}
	_, err := controllerutil.CreateOrUpdate(ctx, api, lease, func() error {
		lease.Spec.RenewTime = new(metav1.NowMicro())
		return nil
	})
	return err
}

func keepLease(api client.Client) error {
	go func() {
		for range time.Tick(time.Second) {
			_ = renewLease(context.Background(), api) // the server stops before the process does
		}
	}()
	return renewLease(context.Background(), api)
}
