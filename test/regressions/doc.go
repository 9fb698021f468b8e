// Package regressions checks that the tests still catch past bugs, so that tests can be merged or shortened safely.
//
// Each file testdata/NAME.patch brings one bug back. It has a description of the bug, some fields, and a unified diff
// of product code, separated by empty lines:
//
//	Package  the directory of the test, relative to the repository
//	Test     the test or subtest that must pass without the patch, and fail with it
//	Group    "planted" for TestPlantedBugs, "guest" for TestPastFixesInGuest, or absent for TestPastFixes
//	Rebuild  "agent" if the test runs the agent from QUORATE_BIN, which must then contain the bug too
//
// The patch is applied to temporary copies, which the go command reads through an overlay. The checkout never changes.
// Tests named TestGuest... run through quorate-vm. To check one patch:
//
//	QUORATE_TEST_FULL=1 go test -count=1 ./test/regressions -run 'TestPastFixes$/NAME' -v
package regressions
