package standalone

import (
	"context"
	"fmt"
	"slices"
	"time"

	"k8s.io/client-go/tools/clientcmd"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/quorate/internal/standalone/objects"
	"github.com/quorate/quorate/internal/pki"
	"github.com/quorate/quorate/internal/tick"
)

// followLimit ends a run of quorate-save.service before its timeout. The next run continues.
const followLimit = 4 * time.Minute

// FollowRotation is Save for the timer. During a rotation of the CA it keeps running, and takes this host's steps.
func FollowRotation(ctx context.Context) error {
	m, err := readMember()
	if err != nil {
		return err
	}
	var active bool
	var lastSave time.Time
	follow := func(api *admin) error {
		r, readErr := objects.ReadRotation(ctx, api)
		due := readErr == nil && r.Served && !slices.Contains(r.Taken, m.Node)
		if readErr == nil {
			active = r.Active()
		}
		// The save precedes the step, so that a rebuild on this host has the keys that the step relies on.
		if due || !active || time.Since(lastSave) > time.Minute {
			if err := api.save(ctx, m.Node); err != nil {
				return err
			}
			lastSave = time.Now()
		}
		if !due {
			return readErr
		}
		return api.takeStep(ctx, r)
	}
	for began := time.Now(); ; {
		err := withAPI(follow)
		if !active || time.Since(began) > followLimit || tick.Sleep(ctx, rotationPoll) != nil {
			return err
		}
	}
}

func (a *admin) takeStep(ctx context.Context, r *objects.Rotation) error {
	if r.Step == pki.StepAccept || r.Step == pki.StepSwitch {
		if err := tryKey(ctx, credentials.Successor(&r.Rotation)); err != nil {
			return fmt.Errorf("trying this host's new key: %w", err)
		}
	}
	before, err := pki.ReadClientCertificate(credentials.AgentKubeconfig())
	if err != nil {
		return err
	}
	if err := credentials.Take(&r.Rotation, time.Now()); err != nil {
		return err
	}
	after, err := pki.ReadClientCertificate(credentials.AgentKubeconfig())
	if err != nil {
		return err
	}
	if !after.Leaf.Equal(before.Leaf) { // the agent has to load it before the next step revokes the former one
		if err := tick.Sleep(ctx, pki.CheckInterval); err != nil {
			return err
		}
	}
	return r.Write(ctx, a)
}

// tryKey makes a request with a certificate from another key than the host's current one.
func tryKey(ctx context.Context, signer pki.Host) error {
	profile, err := credentials.Profile()
	if err != nil {
		return err
	}
	kubeconfig, err := signer.Issue(profile, pki.Admin(profile.Node), time.Now())
	if err != nil {
		return err
	}
	config, err := clientcmd.RESTConfigFromKubeConfig(kubeconfig)
	if err != nil {
		return err
	}
	config.Timeout = 30 * time.Second
	api, err := objects.NewClient(config)
	if err != nil {
		return err
	}
	return api.List(ctx, &v1alpha1.ClusterList{})
}
