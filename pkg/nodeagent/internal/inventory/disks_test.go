package inventory

import (
	"context"
	"encoding/json"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/snapshot"
)

// silentDisks is a disk type whose checks run into their timeout.
type silentDisks struct{ resourcetype.Type }

func (silentDisks) Check(context.Context, json.RawMessage) []resourcetype.Problem {
	time.Sleep(2 * time.Second)
	return []resourcetype.Problem{{Reason: resourcetype.ReasonDeviceMissing}}
}

func diskResource(file string) *v1alpha1.Resource {
	r := &v1alpha1.Resource{}
	r.Spec.Type, r.Spec.LoopbackDisk = v1alpha1.TypeLoopbackDisk, &v1alpha1.LoopbackDisk{File: file}
	return r
}

// TestArrayOutage: one scan finds that all disks are lost, however many there are.
func TestArrayOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		types := resourcetype.NewRegistry()
		types.Register(string(v1alpha1.TypeLoopbackDisk), silentDisks{})
		var resources []*v1alpha1.Resource
		for i := range 100 {
			resources = append(resources, diskResource(fmt.Sprint("/disk", i)))
		}
		s, began := New(Config{Types: types}), time.Now()
		found := &findings{disks: map[string]v1alpha1.AgentDisk{}, checked: s.checkDisks(t.Context(), resources)}
		for _, r := range resources {
			s.checkResource(t.Context(), r, found)
			if d, ok := found.disks[snapshot.Disk(r)]; !ok || d.Visible {
				t.Fatalf("a disk that does not answer: %+v", d)
			}
		}
		if took := time.Since(began); took >= scanTimeout {
			t.Errorf("the scan took %s, so its result is discarded", took)
		}
	})
}

// TestOwnerHeadStart is O28: a disk that returns stays hidden for a while if its owner may be waiting for it.
func TestOwnerHeadStart(t *testing.T) {
	for name, c := range map[string]struct {
		state  v1alpha1.ResourceState
		reason string
		outage time.Duration
		// mounted is counted from the start of the outage.
		mounted time.Duration
		hidden  bool
	}{
		"the owner is paused":              {v1alpha1.ResourceOnline, "StoragePaused", 5 * time.Second, -time.Hour, true},
		"the owner asks for a failover":    {v1alpha1.ResourceOnline, "StorageUnavailable", 5 * time.Second, -time.Hour, true},
		"a long outage and a stale status": {v1alpha1.ResourceOnline, "", time.Minute, -time.Hour, true},
		"it was mounted during the outage": {v1alpha1.ResourceOnline, "", time.Minute, time.Second, false},
		"a short outage of this host":      {v1alpha1.ResourceOnline, "", 5 * time.Second, -time.Hour, false},
		"the disk has failed":              {v1alpha1.ResourceFailed, "StorageUnavailable", time.Minute, -time.Hour, false},
	} {
		r, o, now := diskResource("/disk"), outages{}, time.Unix(1e9, 0)
		r.Status.State, r.Status.Reason = c.state, c.reason
		r.Status.OnlineSince = &metav1.MicroTime{Time: now.Add(c.mounted)}
		o.hides(r, false, now)
		now = now.Add(c.outage)
		if got := o.hides(r, true, now); got != c.hidden {
			t.Errorf("%s: hidden at its return: %t", name, got)
		}
		r.Status.Reason = ""
		if got := o.hides(r, true, now.Add(ownerHeadStart-time.Second)); got != c.hidden {
			t.Errorf("%s: hidden a little later: %t", name, got)
		}
		if o.hides(r, true, now.Add(ownerHeadStart)) || len(o) > 0 {
			t.Errorf("%s: it stays hidden", name)
		}
	}
}
