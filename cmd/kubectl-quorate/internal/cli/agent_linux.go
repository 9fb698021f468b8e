package cli

import (
	"context"

	"github.com/quorate/quorate/pkg/localapi"
)

// AskAgent calls an operation of the agent on this host.
func AskAgent[Reply, Request any](ctx context.Context, operation string, request Request) (*Reply, error) {
	reply := new(Reply)
	agent := &localapi.Client{RunDir: "/run/quorate"}
	return reply, agent.Call(ctx, operation, request, reply)
}
