// Package agents checks Quorate against the metadata of the fence agents and OCF agents that Debian packages. It runs no other
// action of an agent. QUORATE_TEST_FULL=1 checks every installed agent; otherwise the tests check a selection.
package agents
