package support

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/load"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/output"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/snapshot"
)

// workload is a resource, or the resources of a group.
type workload struct {
	name      string
	resources []*v1alpha1.Resource
	// group is nil if it cannot be read.
	group   *v1alpha1.ResourceGroup
	isGroup bool
}

// findWorkload returns the resource or group that an argument names, or nil if a name without a kind is neither. NAMESPACE/NAME is
// first of all a resource, and a bare name a group.
func (o *logsOptions) findWorkload(ctx context.Context, api client.Reader, ref cli.Ref) (*workload, error) {
	finders := []func(context.Context, client.Reader, cli.Ref) (*workload, error){o.findResource, o.findGroup}
	switch {
	case ref.Kind == cli.KindResource:
		return o.findResource(ctx, api, ref)
	case ref.Kind == cli.KindGroup:
		return o.findGroup(ctx, api, ref)
	case ref.Bare:
		slices.Reverse(finders)
	}
	for _, find := range finders {
		if found, err := find(ctx, api, ref); !apierrors.IsNotFound(err) {
			return found, err
		}
	}
	return nil, nil
}

func (o *logsOptions) findResource(ctx context.Context, api client.Reader, ref cli.Ref) (*workload, error) {
	r := &v1alpha1.Resource{}
	if err := api.Get(ctx, load.ResourceKey(ctx, o.Env, api, ref), r); err != nil {
		return nil, fmt.Errorf("reading the resource: %w", err)
	}
	found := &workload{name: r.Name, resources: []*v1alpha1.Resource{r}}
	if g := (&v1alpha1.ResourceGroup{}); api.Get(ctx, client.ObjectKey{Namespace: r.Namespace, Name: r.Spec.GroupName}, g) == nil {
		found.group = g
	}
	return found, nil
}

func (o *logsOptions) findGroup(ctx context.Context, api client.Reader, ref cli.Ref) (*workload, error) {
	namespace, err := o.groupNamespace(ctx, api, ref)
	if err != nil {
		return nil, err
	}
	g := &v1alpha1.ResourceGroup{}
	if err := api.Get(ctx, client.ObjectKey{Namespace: namespace, Name: ref.Name}, g); err != nil {
		return nil, fmt.Errorf("reading the group: %w", err)
	}
	var list v1alpha1.ResourceList
	if err := api.List(ctx, &list, client.InNamespace(g.Namespace)); err != nil {
		return nil, fmt.Errorf("listing the resources: %w", err)
	}
	found := &workload{name: g.Name, group: g, isGroup: true}
	for i := range list.Items {
		if r := &list.Items[i]; snapshot.InEffect(r).Spec.GroupName == g.Name {
			found.resources = append(found.resources, r)
		}
	}
	return found, nil
}

// groupNamespace searches all namespaces for a group without one, as the other commands do, if the user may list them.
func (o *logsOptions) groupNamespace(ctx context.Context, api client.Reader, ref cli.Ref) (string, error) {
	if ref.Namespace != "" {
		return ref.Namespace, nil
	}
	var groups v1alpha1.ResourceGroupList
	if err := api.List(ctx, &groups); err != nil && !apierrors.IsForbidden(err) {
		return "", fmt.Errorf("listing the groups: %w", err)
	}
	var namesakes []model.GroupKey
	for i := range groups.Items {
		if g := &groups.Items[i]; g.Name == ref.Name {
			namesakes = append(namesakes, snapshot.Key(g))
		}
	}
	if len(namesakes) == 0 {
		return cmp.Or(o.ContextNamespace(), metav1.NamespaceDefault), nil
	}
	key, err := (&load.Source{Env: o.Env}).FindGroupKey(namesakes, ref.Name)
	return key.Namespace, err
}

// showWorkload prints the output on standard output, and everything else on standard error.
func (o *logsOptions) showWorkload(c *cobra.Command, api client.Client, w *workload) error {
	if o.follow || o.since > 0 {
		c.PrintErrln("warning: --follow and --since apply only to the logs of managers and agents")
	}
	if o.tail == 0 {
		return nil
	}
	lines := v1alpha1.MaxLogLines
	if o.tail > 0 {
		lines = int(min(o.tail, v1alpha1.MaxLogLines))
	}
	sections := output.Sections(w.resources, o.node)
	if len(sections) == 0 {
		_, err := fmt.Fprintf(c.OutOrStdout(), "%s%s has not run on any node yet, so it has no output.\n", statesOf(w.resources), w.name)
		return err
	}
	o.fetch(c.Context(), api, sections, lines)
	shown := output.WithOutput(sections)
	if len(shown) == 0 {
		_, err := fmt.Fprintf(c.OutOrStdout(), manual.Commands("%s%s has no processes of its own. To read its agent's log: kubectl quorate logs %s\n"),
			statesOf(w.resources), w.name, sections[0].Node)
		return err
	}
	if err := printSections(c.OutOrStdout(), c.ErrOrStderr(), shown, len(sections) > 1); err != nil {
		return err
	}
	if w.group != nil && o.node == "" {
		if others := output.OtherNodes(w.group, sections); len(others) > 0 {
			c.PrintErrf("The group has also run on %s. To read the output there, add --node %s\n", strings.Join(others, " and "), others[0])
		}
	}
	return reportFailures(c, shown, w.isGroup || o.node != "")
}

func printSections(out, notes io.Writer, sections []output.Section, headings bool) error {
	for i := range sections {
		s := &sections[i]
		if s.Err != nil {
			continue
		}
		text := s.Text
		if headings {
			text = fmt.Sprintf("==> %s on %s <==\n%s", s.Resource.Name, s.Node, text)
		}
		if _, err := io.WriteString(out, text); err != nil {
			return err
		}
		if note := s.Note(); note != "" {
			_, _ = fmt.Fprintln(notes, note)
		}
	}
	return nil
}

// reportFailures says how to read on the host what could not be fetched, and reports each cause once. Unless strict is set, the
// causes are warnings, because scripts may rely on exit code 0 for a resource. So is a cluster that does not support LogRequests.
func reportFailures(c *cobra.Command, sections []output.Section, strict bool) error {
	var causes []error
	var resources []*v1alpha1.Resource
	nodes := map[*v1alpha1.Resource][]string{}
	for i := range sections {
		s := &sections[i]
		if s.Err == nil {
			continue
		}
		if !slices.ContainsFunc(causes, func(known error) bool { return known.Error() == s.Err.Error() }) {
			causes = append(causes, s.Err)
		}
		if nodes[s.Resource] == nil {
			resources = append(resources, s.Resource)
		}
		nodes[s.Resource] = append(nodes[s.Resource], s.Node)
	}
	failed := strict && slices.ContainsFunc(causes, func(err error) bool { return !errors.Is(err, output.ErrUnsupported) })
	hints := c.OutOrStdout()
	if failed {
		hints = c.ErrOrStderr()
	}
	for _, r := range resources {
		if _, err := io.WriteString(hints, stateOf(r)+hostCommand(r, nodes[r])); err != nil {
			return err
		}
	}
	if failed {
		return errors.Join(causes...)
	}
	for _, cause := range causes {
		c.PrintErrln("warning:", cause)
	}
	return nil
}

func statesOf(resources []*v1alpha1.Resource) string {
	var b strings.Builder
	for _, r := range resources {
		b.WriteString(stateOf(r))
	}
	return b.String()
}
