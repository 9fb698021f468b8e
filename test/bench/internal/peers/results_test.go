package peers

import (
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/lab/probe"
)

func TestReport(t *testing.T) {
	r := newResults(configurations(heartbeat{tunedInterval, tunedThreshold}), time.Minute)
	deaths := series{quorateDefault, hostDeath, fullStack}
	for i := 50; i > 0; i-- {
		r.times[deaths] = append(r.times[deaths], time.Second+time.Duration(2*i)*time.Millisecond)
	}
	r.times[series{pacemakerDefault, hostDeath, fullStack}] = []time.Duration{2102 * time.Millisecond}
	r.idle[pacemakerDefault] = &idleCosts{daemons: []cost{{90, 1}, {70, 3}, {80, 2}}}
	r.loaded[quorateTuned] = &lab.ProbeReport{Sent: 100}
	r.loaded[keepalivedTuned] = &lab.ProbeReport{Sent: 100, Failed: 3, Handovers: make([]probe.Handover, 2), Outages: []lab.Outage{{Length: time.Second}}}
	r.fail("pacemaker-tuned", errors.New("no quorum\nlog"))
	report := r.String()
	for _, want := range []string{
		"| quorate | 50 | 1,051 ms | 1,096 ms | 1,100 ms |  |",
		"| pacemaker | 1 | 2,102 ms | 2,102 ms | 2,102 ms | 2.00 × quorate |",
		"| pacemaker | 80.0 MB (90.0) | 2.00% (3.00) |  |",
		"| keepalived-tuned | 2 | 3 of 100 | 1,000 ms |",
		"Incomplete: pacemaker-tuned: no quorum\n",
	} {
		if !strings.Contains(report, want) {
			t.Errorf("the report lacks %q:\n%s", want, report)
		}
	}
}

func TestChart(t *testing.T) {
	r := newResults(configurations(heartbeat{}), 0)
	r.times[series{quorateDefault, hostDeath, fullStack}] = []time.Duration{time.Second}
	r.times[series{pacemakerDefault, hostDeath, fullStack}] = []time.Duration{4 * time.Second}
	chart := r.chart()
	for _, want := range []string{`width="55"`, `width="220"`, ">1,000 ms<", ">4,000 ms<"} {
		if !strings.Contains(chart, want) {
			t.Errorf("the chart lacks %s:\n%s", want, chart)
		}
	}
}

func TestSharedPagesCountOnce(t *testing.T) {
	need.Test(t, need.Namespaces)
	pid := os.Getpid()
	once, err := residentMegabytes([]int{pid})
	if err != nil {
		t.Fatal(err)
	}
	thrice, err := residentMegabytes([]int{pid, pid, pid})
	if err != nil || once < 1 || thrice > 2*once {
		t.Errorf("one process has %.1f MB, and the same process three times has %.1f MB: %v", once, thrice, err)
	}
}
