package load

import (
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"slices"

	"golang.org/x/sync/errgroup"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/fields"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/overview"
	"github.com/quorate/quorate/pkg/snapshot"
)

const (
	// firstGroups is how many groups are read whole, by name: no less than a screen shows, and all that most clusters have.
	firstGroups = 100
	// maxSingleReads is how many names of groups are asked for one by one; with more of them the whole list costs less.
	maxSingleReads = 16
	// asTable asks for what `kubectl get` prints: a twentieth of the objects.
	asTable = "application/json;as=Table;g=meta.k8s.io;v=v1"
)

// errAllGroups says that the groups of a cluster are to be read whole.
var errAllGroups = errors.New("read all groups")

// notable selects the groups of which there is something to say, each of them for a reason of its own. Those that are Online and not as they are
// wanted, too, are found in the table.
var notable = []fields.Selector{
	fields.OneTermNotEqualSelector("status.state", string(v1alpha1.GroupOnline)),
	fields.OneTermEqualSelector("spec.mode", string(v1alpha1.GroupModeLoadBalanced)),
	fields.OneTermEqualSelector("spec.maintenance", "true"),
}

// groupRow is a group as `kubectl get` prints it.
type groupRow struct{ name, owner, members, ready string }

// plain says that all there is to know of the group is where it is.
func (r *groupRow) plain() bool { return r.ready == "True" && r.members == "" }

// rowOf is the row that the API server makes of a group.
func rowOf(g *v1alpha1.ResourceGroup) groupRow {
	row := groupRow{name: g.Name, owner: g.Status.Owner, members: g.Status.MembersOnline}
	if ready := meta.FindStatusCondition(g.Status.Conditions, v1alpha1.ConditionReady); ready != nil {
		row.ready = string(ready.Status)
	}
	return row
}

// readGroups reads the groups of the clusters: briefly where that is enough, and else whole.
func (g *Lister) readGroups(ctx context.Context, clusters []*snapshot.Objects, into *v1alpha1.ResourceGroupList) error {
	if g.Summary != nil {
		err := g.readSummaries(ctx, clusters, into)
		if !errors.Is(err, errAllGroups) {
			return err
		}
		g.Omitted, into.Items = nil, nil
	}
	return g.API.List(ctx, into, client.InNamespace(g.Namespace), client.UnsafeDisableDeepCopy)
}

func (g *Lister) readSummaries(ctx context.Context, clusters []*snapshot.Objects, into *v1alpha1.ResourceGroupList) error {
	g.Omitted = map[string]*overview.Others{}
	for _, o := range clusters {
		groups, others, err := g.Summary.summarize(ctx, o.Name, g.Namespace)
		if err != nil {
			return err
		}
		into.Items, g.Omitted[o.Name] = append(into.Items, groups...), others
	}
	return nil
}

// summarize reads the groups of a cluster: whole those that an overview shows or has something to say about, and how many others there are where. It
// returns errAllGroups when that is not to be had, or costs more than to read all.
func (l *PartialReader) summarize(ctx context.Context, cluster, namespace string) ([]v1alpha1.ResourceGroup, *overview.Others, error) {
	own := fields.OneTermEqualSelector("spec.clusterName", cluster)
	var first v1alpha1.ResourceGroupList
	err := l.List(ctx, &first, client.InNamespace(namespace), client.MatchingFieldsSelector{Selector: own}, client.Limit(firstGroups))
	switch {
	case apierrors.IsBadRequest(err): // the definition of the kind is older than these selectors
		return nil, nil, errAllGroups
	case err != nil || first.Continue == "":
		return first.Items, nil, err
	}
	whole := map[model.GroupKey]v1alpha1.ResourceGroup{}
	keep := func(groups []v1alpha1.ResourceGroup) {
		for i := range groups {
			whole[snapshot.Key(&groups[i])] = groups[i]
		}
	}
	keep(first.Items)
	var rows []groupRow
	work, parallel := errgroup.WithContext(ctx)
	work.Go(func() (err error) {
		rows, err = l.table(parallel, own, namespace)
		return err
	})
	selected := make([]v1alpha1.ResourceGroupList, len(notable))
	for i, why := range notable {
		work.Go(func() error { return l.selected(parallel, &selected[i], namespace, own, why) })
	}
	if err := work.Wait(); err != nil {
		return nil, nil, err
	}
	for i := range selected {
		keep(selected[i].Items)
	}
	names := missing(rows, whole)
	if len(names) > maxSingleReads {
		return nil, nil, errAllGroups
	}
	for _, name := range names {
		var list v1alpha1.ResourceGroupList
		if err := l.selected(ctx, &list, namespace, own, fields.OneTermEqualSelector("metadata.name", name)); err != nil {
			return nil, nil, err
		}
		keep(list.Items)
	}
	groups := make([]v1alpha1.ResourceGroup, 0, len(whole))
	for _, g := range whole {
		groups = append(groups, g)
	}
	return groups, othersOf(rows, groups), nil
}

func (l *PartialReader) selected(ctx context.Context, into *v1alpha1.ResourceGroupList, namespace string, by ...fields.Selector) error {
	return l.List(ctx, into, client.InNamespace(namespace), client.MatchingFieldsSelector{Selector: fields.AndSelectors(by...)})
}

// missing are the names of groups that are not plain and were not read whole: a row has no namespace, so groups of a name are counted.
func missing(rows []groupRow, whole map[model.GroupKey]v1alpha1.ResourceGroup) []string {
	known := map[string]int{}
	for key, g := range whole {
		if row := rowOf(&g); !row.plain() {
			known[key.Name]++
		}
	}
	var names []string
	for i := range rows {
		if rows[i].plain() {
			continue
		}
		if known[rows[i].name]--; known[rows[i].name] < 0 {
			names = append(names, rows[i].name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// othersOf counts the groups of the table without those that were read whole. They may have moved in between, by a moment.
func othersOf(rows []groupRow, whole []v1alpha1.ResourceGroup) *overview.Others {
	others := &overview.Others{Groups: max(0, len(rows)-len(whole)), OnNode: map[string]int{}}
	for i := range rows {
		if rows[i].owner != "" {
			others.OnNode[rows[i].owner]++
		}
	}
	for i := range whole {
		if owner := whole[i].Status.Owner; others.OnNode[owner] > 0 {
			others.OnNode[owner]--
		}
	}
	return others
}

// table reads the groups as `kubectl get` prints them.
func (l *PartialReader) table(ctx context.Context, by fields.Selector, namespace string) ([]groupRow, error) {
	body, err := l.rest.Get().NamespaceIfScoped(namespace, namespace != "").Resource("resourcegroups").
		SetHeader("Accept", asTable).Param("includeObject", "None").Param("fieldSelector", by.String()).Stream(ctx)
	if err != nil {
		return nil, err
	}
	defer func() { _ = body.Close() }()
	var answer struct {
		Kind              string `json:"kind"`
		ColumnDefinitions []struct {
			Name string `json:"name"`
		} `json:"columnDefinitions"`
		Rows []struct {
			Cells []any `json:"cells"`
		} `json:"rows"`
	}
	if err := json.UnmarshalRead(body, &answer); err != nil {
		return nil, fmt.Errorf("reading the API server's table: %w", err)
	}
	column := map[string]int{}
	for i, c := range answer.ColumnDefinitions {
		column[c.Name] = i
	}
	for _, name := range []string{"Name", "Owner", "Members", "Ready"} {
		if _, has := column[name]; !has {
			return nil, errAllGroups
		}
	}
	rows := make([]groupRow, 0, len(answer.Rows))
	for _, r := range answer.Rows {
		cell := func(name string) string {
			if i := column[name]; i < len(r.Cells) {
				text, _ := r.Cells[i].(string) // null is what is not there
				return text
			}
			return ""
		}
		rows = append(rows, groupRow{name: cell("Name"), owner: cell("Owner"), members: cell("Members"), ready: cell("Ready")})
	}
	return rows, nil
}
