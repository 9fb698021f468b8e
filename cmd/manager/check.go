package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	coordinationv1 "k8s.io/api/coordination/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/tick"
)

// checkPause is between two looks.
const checkPause = 500 * time.Millisecond

// checkCommand is for whoever has just installed or upgraded Quorate: helm test runs it.
func checkCommand(opts *Options) *cobra.Command {
	timeout := time.Minute
	cmd := &cobra.Command{
		Use:   "check",
		Short: "Wait until the API server serves Quorate's CRDs and a manager is the leader",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			cfg, _, err := restConfig(*opts, nil)
			if err != nil {
				return err
			}
			scheme, err := newScheme()
			if err != nil {
				return err
			}
			ctx, cancel := context.WithTimeout(cmd.Context(), timeout)
			defer cancel()
			// The client looks for the kinds when it is first used, and again when one was missing.
			c, err := client.New(cfg, client.Options{Scheme: scheme})
			if err != nil {
				return fmt.Errorf("creating the API client: %w", err)
			}
			leader, err := check(ctx, c, opts.Namespace)
			if err != nil {
				return err
			}
			cmd.Printf("All CRDs are served, and manager %s is the leader.\n", leader)
			return nil
		},
	}
	cmd.Flags().StringVar(&opts.Namespace, "namespace", "quorate-system", "namespace of the Leases")
	cmd.Flags().DurationVar(&timeout, "timeout", timeout, "how long to wait")
	return cmd
}

// check waits until all kinds are served and the leader of the managers has renewed its Lease before our eyes: no two clocks are compared.
// It returns who leads. When ctx ends first, the error says what was missing last.
func check(ctx context.Context, c client.Client, namespace string) (string, error) {
	var before *coordinationv1.Lease
	var missing error
	for {
		lease, err := look(ctx, c, namespace)
		switch {
		case ctx.Err() != nil && missing != nil:
			return "", fmt.Errorf("not ready: %w", missing) // the look itself was cut short
		case err == nil && before != nil && !lease.Spec.RenewTime.Equal(before.Spec.RenewTime):
			return *lease.Spec.HolderIdentity, nil
		case err == nil:
			if before == nil {
				before = lease
			}
			err = fmt.Errorf("the Lease %s/%s has expired: manager %s stopped renewing it, and no other manager has taken over", namespace, leaseName, *lease.Spec.HolderIdentity)
		}
		missing = err
		if tick.Sleep(ctx, checkPause) != nil {
			return "", fmt.Errorf("not ready: %w", missing)
		}
	}
}

// look reads each kind and the Lease by which managers agree on a leader.
func look(ctx context.Context, c client.Reader, namespace string) (*coordinationv1.Lease, error) {
	kinds := map[string]client.ObjectList{
		"clusters": &v1alpha1.ClusterList{}, "nodes": &v1alpha1.NodeList{}, "quorumconfigs": &v1alpha1.QuorumConfigList{},
		"resourcegroups": &v1alpha1.ResourceGroupList{}, "resources": &v1alpha1.ResourceList{},
	}
	for name, list := range kinds {
		if err := c.List(ctx, list, client.Limit(1)); err != nil {
			return nil, fmt.Errorf("the kind %s.%s cannot be read (are the CRDs applied?): %w", name, v1alpha1.GroupName, err)
		}
	}
	lease := &coordinationv1.Lease{}
	if err := c.Get(ctx, client.ObjectKey{Namespace: namespace, Name: leaseName}, lease); err != nil {
		return nil, fmt.Errorf("no manager has ever been elected leader (are the manager pods running?): %w", err)
	}
	if lease.Spec.HolderIdentity == nil || *lease.Spec.HolderIdentity == "" || lease.Spec.RenewTime == nil {
		return nil, errors.New("no manager is the leader (are the manager pods running?)")
	}
	return lease, nil
}
