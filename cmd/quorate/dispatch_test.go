package main

import (
	"strings"
	"testing"
)

func TestOtherCommandsArePassedOn(t *testing.T) {
	for line, own := range map[string]bool{
		"init --address x": true, "help join": true, "__complete control-plane st": true, "kubectl get ns": true,
		"": false, "help": false, "--version": false, "help move": false, "move reset": false, "-n init status": false,
	} {
		if isOwn(command(), strings.Fields(line)) != own {
			t.Errorf("%q: want own=%v", line, own)
		}
	}
}
