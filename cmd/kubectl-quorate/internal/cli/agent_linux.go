package cli

import (
	"context"
	"errors"

	"github.com/quorate/quorate/internal/hostview"
	"github.com/quorate/quorate/pkg/localapi"
)

// AskAgent calls an operation of the agent on this host.
func AskAgent[Reply, Request any](ctx context.Context, operation string, request Request) (*Reply, error) {
	reply := new(Reply)
	agent := &localapi.Client{RunDir: hostview.RunDir}
	return reply, agent.Call(ctx, operation, request, reply)
}

// FinalRefusal reports whether an error of AskAgent is an answer that a repetition would not change.
func FinalRefusal(err error) bool {
	refusal, answered := errors.AsType[*localapi.Error](err)
	return answered && !refusal.Temporary
}
