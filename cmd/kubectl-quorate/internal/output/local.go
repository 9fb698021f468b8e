package output

import (
	"context"
	"fmt"

	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
	"github.com/quorate/quorate/internal/hostview"
)

// FetchLocal is Fetch without the API server. It can ask only the agent of this node.
func FetchLocal(ctx context.Context, node string, sections []Section, lines int) {
	for i := range sections {
		s := &sections[i]
		if s.Node != node {
			s.Err = fmt.Errorf("while the API is down, only %[1]s can show its output: run the command on %[1]s", s.Node)
			continue
		}
		request := hostview.OutputRequest{Namespace: s.Resource.Namespace, Name: s.Resource.Name, Lines: lines}
		out, err := cli.AskAgent[hostview.Output](ctx, hostview.OpOutput, request)
		if s.Err = err; err == nil {
			s.Result = out.Result
			s.Text = printableLines(out.Text)
		}
	}
}
