package drbd

import (
	"context"
	"testing"
)

// drbdadm first creates a minor and then links it to the configuration. It can be killed in between.
func TestGuestMinorWithoutItsLink(t *testing.T) {
	own, foreign := newPair(t)
	const create = "drbdsetup new-resource %[1]s; drbdsetup new-minor %[1]s %[2]d 0"
	sh(t, create, "quorate-"+own.inst.Resource.UID, own.minor)
	sh(t, create, "foreign", foreign.minor)
	own.reconcile()
	own.want("ds:Inconsistent")
	if state := foreign.reconcile(); state.Reason != "MinorInUse" {
		t.Errorf("with another resource's minor: %+v", state)
	}
	sh(t, "rm /run/drbd/drbd-minor-%d.conf", own.minor)
	own.stop()
	sh(t, "! drbdsetup show quorate-%s | grep minor", own.inst.Resource.UID)
	foreign.stop()
	sh(t, "drbdsetup show foreign | grep minor; drbdsetup down foreign")
}

func TestGuestPrimaryWithoutItsLink(t *testing.T) {
	primary, _ := newPair(t)
	primary.lead()
	sh(t, "rm /run/drbd/drbd-minor-%d.conf", primary.minor)
	expired, cancel := context.WithCancel(t.Context())
	cancel()
	if primary.Terminate(expired, primary.inst) == nil {
		t.Error("the stop succeeded, although it could not identify the minor")
	}
	must(t, primary.terminate())
	primary.want("ro:Secondary/")
}
