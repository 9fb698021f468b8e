package controllers

import (
	"fmt"
	"time"

	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/controllers/chronicle"
	"github.com/quorate/quorate/controllers/internal/podrelease"
)

// SetupPodRelease has a lost host fenced and its pods deleted once its kubelet has been silent for delay.
// A delay of 0 disables that.
func SetupPodRelease(mgr ctrl.Manager, delay time.Duration) error {
	if delay == 0 {
		return nil
	}
	if delay < podrelease.MinDelay {
		return fmt.Errorf("flag --release-pods-after must be at least %s, because a healthy kubelet is silent for 10s",
			podrelease.MinDelay)
	}
	return mgr.Add(&podrelease.Releaser{
		Client: client.WithFieldOwner(mgr.GetClient(), v1alpha1.ManagerFieldManager), Direct: mgr.GetAPIReader(),
		Recorder: mgr.GetEventRecorder(chronicle.Name), Delay: delay,
	})
}
