package main

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/nodeagent"
)

func TestStatusTableExplainsJournal(t *testing.T) {
	var out strings.Builder
	if err := printTable(&out, &nodeagent.LocalStatus{Journal: "pending=true lost=false obeys=false entries=2"}); err != nil {
		t.Fatal(err)
	}
	if text := out.String(); !strings.Contains(text, "the hosts decide") || strings.Contains(text, "pending=") {
		t.Errorf("got:\n%s", text)
	}
}
