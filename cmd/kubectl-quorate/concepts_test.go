package main

import "testing"

// TestDocumentExamples runs the worked examples of the pages on concepts and resource types.
func TestDocumentExamples(t *testing.T) {
	t.Setenv("KUBECONFIG", "/nonexistent")
	t.Chdir("../..")

	for _, page := range []string{
		"docs/concepts/placement.md",
		"docs/concepts/promotable-groups.md",
		"docs/concepts/quorum.md",
		"docs/concepts/recovery.md",
		"docs/resources/replicated-disks.md",
	} {
		document(t, page, 1)
	}
}
