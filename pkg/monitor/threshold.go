package monitor

import (
	"encoding/json"

	"github.com/quorate/quorate/api/v1alpha1"
)

// tolerates counts a failed check, and reports whether the resource is still below its health.failureThreshold.
func (c *checker) tolerates(failure error) bool {
	var spec v1alpha1.ResourceSpec
	_ = json.Unmarshal(c.inst.Spec, &spec) // an unreadable spec tolerates nothing
	c.failures++
	if c.failures >= spec.FailureThreshold() {
		return false
	}
	c.inst.Log.Info("A health check has failed, but fewer times than its threshold",
		"failures", c.failures, "threshold", spec.FailureThreshold(), "failure", failure.Error())
	return true
}

// forgetQuickFailures follows a quick check that has passed. That shows a recovery only if the quick check saw the
// fault: otherwise it would hide for ever a fault that only the thorough check sees.
func (c *checker) forgetQuickFailures() {
	if c.quickFailed {
		c.failures = 0
	}
	c.quickFailed = false
}
