package change

import (
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/deletion"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/load"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/operation"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/rename"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/pkg/snapshot"
)

func renameCommand(env *cli.Env) *cobra.Command {
	s := &runner{Source: load.Source{Env: env}, timeout: 5 * time.Minute}
	c := s.command(&cobra.Command{
		Use:   "rename GROUP|res/NAME NEW-NAME",
		Short: "Rename a group or resource",
		Long: `Replaces a group or resource with one of the new name, and changes all references to it. Data stays
as it is. If the object is running, it restarts together with its dependents; the plan lists them.
If the command is interrupted, run it again. See ` + manual.URL + `reference/rename.md.
` + commonHelp,
		Example: "  kubectl quorate rename shop store -n demo --dry-run\n  kubectl quorate rename res/shop-disk data -n demo",
	}, 2, nil)
	c.Args = cli.RangeArgs(2, 2)
	c.ValidArgsFunction = s.completeWorkloads
	c.RunE = func(c *cobra.Command, args []string) error {
		if s.Live() && s.Outage() != nil {
			return cli.ErrAPIDown
		}
		// The steps wait for each other in any case. The flag concerns only the restarts.
		awaitRestarts := s.wait
		s.wait = true
		return s.run(c, func(o *snapshot.Objects) (*operation.Plan, error) {
			request, err := s.renameRequest(o, args[0], args[1])
			return operation.Rename(request, awaitRestarts), err
		})
	}
	return c
}

// renameRequest looks among the unfinished renames first, because their old object may be gone.
func (s *runner) renameRequest(o *snapshot.Objects, arg, to string) (rename.Request, error) {
	ref, err := s.ParseRef(arg, cli.KindGroup, cli.KindResource)
	if err != nil {
		return rename.Request{}, err
	}
	for _, begun := range rename.Unfinished(o, ref.Namespace) {
		eitherKind := ref.Kind == "" && !ref.Bare
		sameKind := (ref.Kind == cli.KindResource) == (begun.Target.Kind == deletion.Resource)
		if begun.Target.Name == ref.Name && begun.To == to && (eitherKind || sameKind) {
			return begun, nil
		}
	}
	if namesResource(o, ref) {
		r, err := s.FindResource(o.Resources, ref)
		if err != nil {
			return rename.Request{}, err
		}
		target := deletion.Ref{Kind: deletion.Resource, Name: r.Name}
		return rename.Request{Namespace: r.Namespace, Target: target, To: to}, nil
	}
	g, err := s.groupOrHint(o, arg)
	if err != nil {
		return rename.Request{}, err
	}
	return rename.Request{Namespace: g.Namespace, Target: deletion.Ref{Kind: deletion.Group, Name: g.Name}, To: to}, nil
}
