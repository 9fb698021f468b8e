package usage

import (
	"os"
	"slices"
	"testing"
	"time"
)

// startBetweenRounds starts the workload after a round that did not know it, and waits for the event of its start.
func (h *host) startBetweenRounds() {
	h.write("/etc/shop.conf")
	h.observer.Observe(Host{MayRun: true}, nil)
	h.observer.Observe(Host{MayRun: true}, nil)
	time.Sleep(2 * clockTick)
	h.start(": </etc/shop.conf")
	h.awaitEvent("/etc/shop.conf")
	time.Sleep(2 * clockTick)
}

func (h *host) wantStartObserved() {
	h.Helper()
	if use := h.observe(); use.Incomplete != "" || !slices.Contains(use.Inputs, "/etc/shop.conf") {
		h.Errorf("the start is not in the record: %+v", use)
	}
}

// While the API is down, a group starts on a host several rounds before its status names that host.
func TestStartBeforeTheOwnerIsKnown(t *testing.T) {
	onHost(t, func(h *host) {
		h.workload.Elsewhere = true
		h.workload.Started = false
		h.startBetweenRounds()
		for range 4 {
			h.round()
		}

		h.workload.Elsewhere = false
		h.workload.Started = true
		h.wantStartObserved()
	})
}

// A round lists the control groups before it collects the events, and a workload can start in between.
func TestStartDuringARound(t *testing.T) {
	onHost(t, func(h *host) {
		h.startBetweenRounds()
		h.observer.Observe(Host{MayRun: true}, nil)
		h.wantStartObserved()
	})
}

func TestStartWhoseEventsWereDropped(t *testing.T) {
	onHost(t, func(h *host) {
		h.startBetweenRounds()
		h.observer.Observe(Host{MayRun: true}, nil)
		h.observer.Observe(Host{MayRun: true}, nil)

		if use := h.observe(); use.Incomplete == "" {
			h.Errorf("the record counts as complete: %+v", use)
		}
	})
}

func TestStandbyKeepsNoRecord(t *testing.T) {
	onHost(t, func(h *host) {
		h.workload.Elsewhere = true
		h.round()

		if len(h.observer.workloads) != 0 {
			h.Errorf("the observer follows a workload without processes: %v", h.observer.workloads)
		}
	})
}

// While the API is rebuilt, the agent's objects lack the workloads that it runs.
func TestRecordOutlastsAnIncompleteAPI(t *testing.T) {
	onHost(t, func(h *host) {
		h.write("/etc/shop.conf")
		h.start(": </etc/shop.conf")
		h.observe()

		h.observer.Observe(Host{}, nil)
		h.restartAgent()
		h.observer.Observe(Host{}, nil)
		h.wantStartObserved()

		h.start(":") // ends the first process
		h.observer.Observe(Host{}, nil)
		if followed := h.observer.Followed(); len(followed) != 0 {
			h.Errorf("the observer keeps the record of a deleted workload: %v", followed)
		}
	})
}

func TestDeletedRecordIsWrittenAgain(t *testing.T) {
	onHost(t, func(h *host) {
		h.write("/etc/shop.conf")
		h.start(": </etc/shop.conf")
		h.observe()

		if err := os.Remove(h.observer.path); err != nil {
			h.Fatal(err)
		}
		h.observer.Save()
		h.restartAgent()
		h.observer.Save() // this agent has not read the file yet
		h.wantStartObserved()
	})
}
