// Package listing answers `quorate get` from a host's copy of the cluster, in the formats of kubectl.
package listing

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"

	"github.com/spf13/pflag"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/yaml"

	"github.com/quorate/quorate/config/crd"
	"github.com/quorate/quorate/internal/hostview"
)

type definition = apiextensionsv1.CustomResourceDefinition

// query is a parsed command line.
type query struct {
	kinds                 []*definition
	names                 []string
	selector              labels.Selector
	namespace, output     string
	everywhere, noHeaders bool
}

// Print takes the arguments of kubectl get. A single word may also be the name of an object.
func Print(out io.Writer, state *hostview.State, namespace string, args []string) error {
	q, err := parse(namespace, args)
	if err != nil {
		return err
	}
	state.Objects.Sort()
	found, err := q.find(state)
	if err != nil {
		return err
	}
	for _, name := range q.names {
		if !slices.ContainsFunc(found, func(o unstructured.Unstructured) bool { return o.GetName() == name }) {
			return fmt.Errorf("%q was not found in this host's copy, which has only Quorate's own kinds", name)
		}
	}
	return q.print(out, found)
}

func parse(namespace string, args []string) (*query, error) {
	q := &query{}
	flags := pflag.NewFlagSet("get", pflag.ContinueOnError)
	flags.StringVarP(&q.namespace, "namespace", "n", namespace, "")
	flags.StringVarP(&q.output, "output", "o", "", "")
	flags.BoolVarP(&q.everywhere, "all-namespaces", "A", false, "")
	flags.BoolVar(&q.noHeaders, "no-headers", false, "")
	selector := flags.StringP("selector", "l", "", "")
	err := flags.Parse(args)
	if err != nil {
		return nil, fmt.Errorf("%w; without the API, get takes only -n, -A, -l, -o and --no-headers", err)
	}
	if q.selector, err = labels.Parse(*selector); err != nil {
		return nil, fmt.Errorf("flag -l: %w", err)
	}
	if flags.NArg() == 0 {
		return nil, errors.New("name a kind or an object")
	}
	all, err := definitions()
	if err != nil {
		return nil, err
	}
	words := slices.Concat(strings.Split(flags.Arg(0), "/"), flags.Args()[1:])
	q.names = words[1:]
	q.kinds = slices.DeleteFunc(slices.Clone(all), func(d *definition) bool { return !isCalled(d, words[0]) })
	if len(q.kinds) == 0 {
		q.kinds = all
		q.names = words
		q.everywhere = !flags.Changed("namespace")
	}
	return q, nil
}

func definitions() ([]*definition, error) {
	files, err := fs.Glob(crd.Bases, "bases/*.yaml")
	var all []*definition
	for _, file := range files {
		d := &definition{}
		raw, readErr := crd.Bases.ReadFile(file)
		err = errors.Join(err, readErr, yaml.Unmarshal(raw, d))
		all = append(all, d)
	}
	return all, err
}

func isCalled(d *definition, word string) bool {
	n := d.Spec.Names
	word = strings.TrimSuffix(strings.ToLower(word), "."+d.Spec.Group)
	return slices.Contains(slices.Concat([]string{n.Singular, n.Plural}, n.ShortNames, n.Categories), word)
}

func (q *query) find(state *hostview.State) ([]unstructured.Unstructured, error) {
	var found []unstructured.Unstructured
	for _, kind := range q.kinds {
		for _, typed := range state.OfKind(kind.Spec.Names.Kind) {
			content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(typed)
			if err != nil {
				return nil, err
			}
			o := unstructured.Unstructured{Object: content}
			o.SetManagedFields(nil)
			inScope := q.everywhere || o.GetNamespace() == "" || o.GetNamespace() == q.namespace
			named := len(q.names) == 0 || slices.Contains(q.names, o.GetName())
			if inScope && named && q.selector.Matches(labels.Set(o.GetLabels())) {
				found = append(found, o)
			}
		}
	}
	return found, nil
}
