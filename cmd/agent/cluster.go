package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/explain"
	"github.com/quorate/quorate/pkg/localapi"
	"github.com/quorate/quorate/pkg/nodeagent"
	"github.com/quorate/quorate/pkg/replica"
)

// withoutAPI is what the commands that steer the cluster from a host have in common.
const withoutAPI = `
This command works on any host in a view with quorum, if Cluster.spec.autonomy is Enabled and no member of the view reaches an
API server. The view's coordinator records the request and its author on the disks of all members, then applies the usual placement
policy. When an API server returns, the change is written there too. If the same field was changed there in the meantime, that
change wins and an Event reports the conflict. While an API server is reachable, the command changes nothing and prints the kubectl
command to use instead.

Exit codes:
  0  the request is complete, or was accepted with --wait=false
  1  the request was refused or cannot be carried out
  2  the request was accepted but did not complete in time, or the coordinator did not answer`

const (
	// progressPause is how often it is looked how far a request has come.
	progressPause = 200 * time.Millisecond
	// againPause is when an agent that has gone away is asked again.
	againPause = 500 * time.Millisecond
)

// request is a command that asks for something.
type request struct {
	client  localapi.Client
	ask     nodeagent.AskRequest
	output  string
	wait    bool
	timeout time.Duration
}

func (r *request) flags(f *pflag.FlagSet) {
	f.StringVar(&r.client.RunDir, "run-dir", defaultRunDir, "the agent's run directory")
	f.StringVarP(&r.output, "output", "o", "", "print the outcome as json or yaml instead of progress messages")
	f.BoolVar(&r.wait, "wait", true, "wait until the request is complete")
	f.DurationVar(&r.timeout, "timeout", time.Minute, "maximum total time to wait")
}

func (r *request) namespace(f *pflag.FlagSet) {
	f.StringVarP(&r.ask.Namespace, "namespace", "n", "", "namespace of the group (default: the only namespace with a group of that name)")
}

// clusterCommands are those that steer the cluster from a host.
func clusterCommands() []*cobra.Command {
	return []*cobra.Command{
		moveCommand(), desiredCommand(replica.VerbOnline), desiredCommand(replica.VerbOffline), drainCommand(), resumeCommand(), explainCommand(),
	}
}

func moveCommand() *cobra.Command {
	r := &request{ask: nodeagent.AskRequest{Verb: replica.VerbMove}}
	cmd := &cobra.Command{
		Use:     "move rg/NAME NODE|best",
		Short:   "Move a group while the API server is unreachable",
		Long:    "Move a group to the named node, or to the best available node, while the API server is unreachable.\n" + withoutAPI,
		Example: "  quorate-agent move rg/shop node-b\n  quorate-agent move rg/shop best -n demo --timeout 30s",
		Args:    cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			r.ask.Target = args[1]
			r.ask.Name, err = explain.ParseGroup(args[0])
			return r.run(cmd, err)
		},
	}
	r.flags(cmd.Flags())
	r.namespace(cmd.Flags())
	return cmd
}

func desiredCommand(verb replica.Verb) *cobra.Command {
	r := &request{ask: nodeagent.AskRequest{Verb: verb}}
	cmd := &cobra.Command{
		Use:   string(verb) + " rg/NAME",
		Short: fmt.Sprintf("Set a group %s while the API server is unreachable", verb),
		Long:  fmt.Sprintf("Set a group's spec.desiredState to %s while the API server is unreachable.\n%s", verb, withoutAPI),
		Args:  cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			r.ask.Name, err = explain.ParseGroup(args[0])
			return r.run(cmd, err)
		},
	}
	r.flags(cmd.Flags())
	r.namespace(cmd.Flags())
	return cmd
}

func drainCommand() *cobra.Command {
	r := &request{ask: nodeagent.AskRequest{Verb: replica.VerbDrain}}
	cmd := &cobra.Command{
		Use:   "drain NODE",
		Short: "Drain a node while the API server is unreachable",
		Long: "Move a node's groups to other nodes and place no new ones on it (spec.availability: Drained), while the API server is\n" +
			"unreachable. The node stays drained until you resume it, even after the API server returns. A group that cannot run on any\n" +
			"other node stays where it is.\n" + withoutAPI,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			r.ask.Name = strings.TrimPrefix(args[0], "qnode/")
			return r.run(cmd, nil)
		},
	}
	r.flags(cmd.Flags())
	return cmd
}

func resumeCommand() *cobra.Command {
	r := &request{ask: nodeagent.AskRequest{Verb: replica.VerbResume}}
	cmd := &cobra.Command{
		Use:   "resume NODE",
		Short: "Resume a drained node while the API server is unreachable",
		Long:  "Set a node's spec.availability to Available while the API server is unreachable.\n" + withoutAPI,
		Args:  cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			r.ask.Name = strings.TrimPrefix(args[0], "qnode/")
			return r.run(cmd, nil)
		},
	}
	r.flags(cmd.Flags())
	cmd.Flags().StringVar(&r.ask.Failback, "failback", "", "whether the drained groups move back: None, Immediate or Policy (default: spec.failbackOnResume)")
	return cmd
}

// ended is how a request ended, for programs.
type ended struct {
	Entry    *replica.Entry    `json:"entry"`
	Progress autonomy.Progress `json:"progress"`
}

// run asks, and waits for what follows. wrong is what is wrong with the arguments.
func (r *request) run(cmd *cobra.Command, wrong error) error {
	switch {
	case wrong != nil:
		return wrong
	case r.output != "" && r.output != "json" && r.output != "yaml":
		return fmt.Errorf("flag --output: %q is neither json nor yaml", r.output)
	case r.timeout <= 0:
		return fmt.Errorf("flag --timeout: %s is not a positive duration", r.timeout)
	}
	ctx, cancel := context.WithTimeout(cmd.Context(), r.timeout)
	defer cancel()
	out := cmd.OutOrStdout()
	tell := func(text string) {
		if r.output == "" {
			_, _ = fmt.Fprintln(out, text) // who does not read it misses it
		}
	}
	reply, err := r.taken(ctx)
	if err != nil {
		return err
	}
	tell(taken(reply.Entry))
	progress := autonomy.Progress{Message: "taken"}
	if r.wait {
		progress = r.follow(ctx, reply, tell)
	}
	if r.output != "" {
		if err := show(out, ended{Entry: reply.Entry, Progress: progress}, r.output, nil); err != nil {
			return err
		}
	}
	switch {
	case progress.Failed:
		return errors.New(progress.Message)
	case r.wait && !progress.Done:
		return &blindError{fmt.Errorf("not done within %s: %s%s", r.timeout, progress.Message, r.hint())}
	}
	return nil
}

// hint says where to look for why something is not done.
func (r *request) hint() string {
	if r.ask.Verb.AboutNode() {
		return "; run quorate-agent status to see the decisions so far"
	}
	return fmt.Sprintf("; run quorate-agent explain rg/%s to see what the group is waiting for", r.ask.Name)
}

// taken asks until the request is written down. An agent that has gone away meanwhile is asked again: the same request is done once.
func (r *request) taken(ctx context.Context) (*nodeagent.AskReply, error) {
	r.ask.ID = replica.RequestPrefix + strings.ToLower(rand.Text())
	for {
		if deadline, bound := ctx.Deadline(); bound {
			r.ask.Within = metav1.Duration{Duration: max(time.Until(deadline)-againPause, againPause)}
		}
		reply := &nodeagent.AskReply{}
		err := r.client.Call(ctx, nodeagent.OpAsk, &r.ask, reply)
		_, said := errors.AsType[*localapi.Error](err)
		switch {
		case err == nil && reply.Entry != nil:
			return reply, nil
		case err == nil:
			return nil, &blindError{fmt.Errorf("no decision within %s: %s; if the coordinator received the request, it may still be carried out", r.timeout, reply.Unanswered)}
		case said:
			return nil, err
		case errors.Is(err, localapi.ErrNoAgent) && ctx.Err() == nil:
			return nil, err
		}
		if tick.Sleep(ctx, againPause) != nil {
			return nil, &blindError{fmt.Errorf("the agent's reply was lost; the request may have been carried out: %w", err)}
		}
	}
}

// taken tells of an entry.
func taken(e *replica.Entry) string {
	object := "group " + e.Namespace + "/" + e.Name
	if e.Request.Verb.AboutNode() {
		object = "node " + e.Name
	}
	changes := make([]string, 0, len(e.Request.Changes))
	for _, c := range e.Request.Changes {
		changes = append(changes, fmt.Sprintf("%s is %s", c.Field, c.To))
	}
	return fmt.Sprintf("%s: request accepted and stored on all members of the view (%s)", object, strings.Join(changes, ", "))
}

// follow tells how far the request has come until it is done, or will not be, or ctx ends.
func (r *request) follow(ctx context.Context, reply *nodeagent.AskReply, tell func(string)) autonomy.Progress {
	last := autonomy.Progress{Message: "no progress reported yet"}
	for {
		now := autonomy.Progress{}
		err := r.client.Call(ctx, nodeagent.OpProgress, reply, &now)
		if err == nil && now != last {
			if last = now; !now.Failed {
				tell(now.Message)
			}
		}
		if last.Done || last.Failed {
			return last
		}
		if tick.Sleep(ctx, progressPause) != nil {
			return last
		}
	}
}

func explainCommand() *cobra.Command {
	client, ask, node, output := &localapi.Client{}, nodeagent.ExplainRequest{}, "", ""
	cmd := &cobra.Command{
		Use:   "explain rg/NAME",
		Short: "Explain a group's placement, node by node, while the API server is unreachable",
		Long: "Show a group, what it is waiting for, and the verdict on every node, in the format of kubectl quorate explain. The view's\n" +
			"coordinator answers, within two seconds, because it has the reports of all members. While an API server is reachable the\n" +
			"hosts make no decisions: use kubectl quorate explain instead.",
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if ask.Name, err = explain.ParseGroup(args[0]); err != nil {
				return err
			}
			e := &explain.Explained{}
			if err := client.Call(cmd.Context(), nodeagent.OpExplain, &ask, e); err != nil {
				return err
			}
			if err := e.Only(node); err != nil {
				return fmt.Errorf("flag --node: %w", err)
			}
			return show(cmd.OutOrStdout(), e, output, func(w io.Writer) error { return explain.Write(w, e) })
		},
	}
	addRunDir(cmd, client)
	cmd.Flags().StringVarP(&ask.Namespace, "namespace", "n", "", "namespace of the group (default: the only namespace with a group of that name)")
	cmd.Flags().StringVar(&node, "node", "", "show only this node")
	cmd.Flags().StringVarP(&output, "output", "o", "", "output format: json or yaml (default: a table)")
	return cmd
}
