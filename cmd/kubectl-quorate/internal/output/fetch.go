// Package output fetches the output of resources from the agents, through LogRequests. The command logs and the console share it.
package output

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/logcrypt"
	"github.com/quorate/quorate/internal/printable"
	"github.com/quorate/quorate/pkg/version"
)

const (
	// DefaultLines is how many lines are shown unless the user asks for another number.
	DefaultLines = 100

	answerTimeout = 15 * time.Second
	// downTimeout applies to a node that is Down. It is asked, because it may only have lost contact with the other nodes.
	downTimeout    = 3 * time.Second
	cleanupTimeout = 5 * time.Second
	pollInterval   = 100 * time.Millisecond
)

// ErrUnsupported means that the cluster is from a release without LogRequests.
var ErrUnsupported = errors.New("too old to return output")

// Section is the output of one resource on one node.
type Section struct {
	Resource *v1alpha1.Resource
	Node     string
	// Result is empty if Err is set.
	Result v1alpha1.LogResult
	// Text consists of whole lines, and has no control characters but newline and tab.
	Text string
	Err  error
}

// Note says what a reader must know about a section that was fetched, or is empty.
func (s *Section) Note() string {
	switch {
	case s.Result == v1alpha1.LogTruncated:
		return fmt.Sprintf("Only the last %d KiB are shown.", v1alpha1.MaxLogBytes>>10)
	case s.Result == v1alpha1.LogReturned && s.Text == "":
		return fmt.Sprintf("%s has no output on %s. Log files do not survive a reboot of the host.", s.Resource.Name, s.Node)
	}
	return ""
}

// Fetch fills in the sections with the last lines of their output. It asks all nodes at once, and each for one resource at a time.
func Fetch(ctx context.Context, api client.Client, sections []Section, lines int) {
	byNode := map[string][]*Section{}
	for i := range sections {
		byNode[sections[i].Node] = append(byNode[sections[i].Node], &sections[i])
	}
	var work sync.WaitGroup
	for node, own := range byNode {
		work.Go(func() {
			agent, err := findAgent(ctx, api, node)
			for _, s := range own {
				if err == nil {
					err = agent.fetch(ctx, s, lines)
				}
				if err != nil {
					s.Err = err
				}
			}
		})
	}
	work.Wait()
}

// agent is the agent of one node.
type agent struct {
	api     client.Client
	node    string
	timeout time.Duration
	// silence explains a missing answer.
	silence string
}

// findAgent checks whether a node can answer. A user whose role is bound in one namespace cannot read Nodes, and must wait to find out.
func findAgent(ctx context.Context, api client.Client, name string) (*agent, error) {
	a := &agent{api: api, node: name, timeout: answerTimeout}
	node := &v1alpha1.Node{}
	err := api.Get(ctx, client.ObjectKey{Name: name}, node)
	switch {
	case apierrors.IsForbidden(err):
		a.silence = "the node is down or does not exist, or its agent cannot reach the API server or is too old to return output"
	case apierrors.IsNotFound(err):
		return nil, fmt.Errorf("there is no node %q", name)
	case err != nil:
		return nil, fmt.Errorf("reading node %s: %w", name, err)
	case node.Status.Agent != nil && node.Status.Agent.FunctionalLevel < version.Level3:
		return nil, fmt.Errorf("the agent of %s is %w: upgrade it", name, ErrUnsupported)
	case node.Status.State == v1alpha1.NodeDown:
		a.timeout, a.silence = downTimeout, "the node is down"
	default:
		a.silence = "check that its agent runs and reaches the API server, and that the role quorate-agent is from this release"
	}
	return a, nil
}

// fetch fills in one section. It returns an error if further requests to this agent would fail too.
func (a *agent) fetch(ctx context.Context, s *Section, lines int) error {
	key, err := logcrypt.NewKey()
	if err != nil {
		return err
	}
	request := &v1alpha1.LogRequest{
		ObjectMeta: metav1.ObjectMeta{Namespace: s.Resource.Namespace, GenerateName: "logs-"},
		Spec: v1alpha1.LogRequestSpec{
			ResourceName: s.Resource.Name, NodeName: a.node, TailLines: int32(min(lines, v1alpha1.MaxLogLines)), PublicKey: key.PublicKey().Bytes(),
		},
	}
	if err := a.ask(ctx, request); err != nil {
		return explain(err, request.Namespace)
	}
	switch request.Status.Result {
	case v1alpha1.LogFailed:
		s.Err = fmt.Errorf("the agent of %s cannot return the output of %s: %s", a.node, s.Resource.Name, printable.Line(request.Status.Message))
		return nil
	case v1alpha1.LogReturned, v1alpha1.LogTruncated:
		text, err := logcrypt.Open(request, key)
		if err != nil {
			return fmt.Errorf("node %s: %w", a.node, err)
		}
		s.Text = printableLines(text)
	case v1alpha1.LogNotApplicable:
	}
	s.Result = request.Status.Result
	return nil
}

// ask creates the request, waits until it has an answer, and deletes it.
func (a *agent) ask(ctx context.Context, request *v1alpha1.LogRequest) error {
	if err := a.api.Create(ctx, request); err != nil {
		return err
	}
	defer func() {
		cleanup, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
		defer cancel()
		_ = a.api.Delete(cleanup, request) // otherwise the agent deletes it
	}()
	err := wait.PollUntilContextTimeout(ctx, pollInterval, a.timeout, false, func(ctx context.Context) (bool, error) {
		err := a.api.Get(ctx, client.ObjectKeyFromObject(request), request)
		return request.Status.Result != "", err
	})
	if wait.Interrupted(err) && ctx.Err() == nil {
		return fmt.Errorf("%s did not answer within %s: %s", a.node, a.timeout, a.silence)
	}
	return err
}

func explain(err error, namespace string) error {
	switch {
	case meta.IsNoMatchError(err), apierrors.IsNotFound(err) && apierrors.IsUnexpectedServerError(err):
		return fmt.Errorf("the CRDs are %w: apply those of this release", ErrUnsupported)
	case apierrors.IsForbidden(err):
		return fmt.Errorf("%w\nreading output needs the verbs create, get and delete on logrequests.quorate.io in namespace %s, "+
			"which the role quorate-operator has", err, namespace)
	}
	return err
}

func printableLines(text string) string {
	if text == "" {
		return ""
	}
	return printable.Text(strings.TrimSuffix(strings.ReplaceAll(text, "\r\n", "\n"), "\n")) + "\n"
}
