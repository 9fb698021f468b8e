package hostloss

import (
	"context"
	"io"

	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/pkg/localapi"
)

func (h *Host) call(ctx context.Context, operation string, request, reply any) error {
	return (&localapi.Client{RunDir: h.RunDir}).Call(ctx, operation, request, reply)
}

func runProgram(ctx context.Context, out io.Writer, program string, args ...string) error {
	return proc.Run(ctx, proc.Command{Path: program, Args: args, Stdout: out, Stderr: out})
}
