package e2etest

// KnownDefect records the result of a check that an open defect of Quorate fails. The test fails if the check has
// passed, so the fix has to replace this call with Must.
func (c *Test) KnownDefect(defect string, result error) {
	c.Helper()
	if result == nil {
		c.Errorf("an expected failure has passed; make it an ordinary check: %s", defect)
		return
	}
	c.Logf("expected failure: %s: %v", defect, result)
}
