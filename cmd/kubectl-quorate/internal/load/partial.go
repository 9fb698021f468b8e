package load

import (
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/apiutil"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
)

// PartialReader returns a PartialReader for the API server.
type PartialReader struct {
	client.Reader
	rest rest.Interface
}

// partialGroup is what an overview needs of a group.
type partialGroup struct {
	Metadata struct {
		Namespace string `json:"namespace"`
		Name      string `json:"name"`
	} `json:"metadata"`
	Spec struct {
		ClusterName string             `json:"clusterName"`
		Mode        v1alpha1.GroupMode `json:"mode"`
		Maintenance bool               `json:"maintenance"`
	} `json:"spec"`
	Status struct {
		State         v1alpha1.GroupState `json:"state"`
		Owner         string              `json:"owner"`
		Since         *metav1.Time        `json:"since"`
		MembersOnline string              `json:"membersOnline"`
		Members       []struct {
			Node      string `json:"node"`
			Withdrawn bool   `json:"withdrawn"`
		} `json:"members"`
		Assignment *struct {
			Epoch    int64                    `json:"epoch"`
			Unproven []v1alpha1.UnprovenOwner `json:"unproven"`
		} `json:"assignment"`
		LastFailover *struct {
			Time *metav1.Time `json:"time"`
		} `json:"lastFailover"`
		Conditions []metav1.Condition `json:"conditions"`
	} `json:"status"`
}

// NewPartialReader returns a PartialReader for the API server.
func NewPartialReader(env *cli.Env) (*PartialReader, error) {
	config, err := env.RESTConfig()
	if err != nil {
		return nil, err
	}
	api, err := cli.NewClient(config)
	if err != nil {
		return nil, err
	}
	connection, err := rest.HTTPClientFor(config)
	if err != nil {
		return nil, fmt.Errorf("creating the API client: %w", err)
	}
	kind := v1alpha1.SchemeGroupVersion.WithKind("ResourceGroup")
	raw, err := apiutil.RESTClientForGVK(kind, false, false, config, serializer.NewCodecFactory(api.Scheme()), connection)
	if err != nil {
		return nil, fmt.Errorf("creating the API client: %w", err)
	}
	return &PartialReader{Reader: api, rest: raw}, nil
}

// List implements client.Reader.
func (l *PartialReader) List(ctx context.Context, into client.ObjectList, opts ...client.ListOption) error {
	switch list := into.(type) {
	case *v1alpha1.ResourceGroupList:
		return l.stream(ctx, "resourcegroups", opts, func(body io.Reader) error { return readPartialGroups(body, list) })
	case *v1alpha1.NodeList:
		return l.stream(ctx, "nodes", opts, func(body io.Reader) error {
			return readItems(body, &list.ListMeta, func(n *partialNode) { list.Items = append(list.Items, n.node()) })
		})
	case *v1alpha1.ResourceList:
		// An overview asks them only why a group is not as it is wanted, and those that are Online do not know.
		amiss := client.MatchingFieldsSelector{Selector: fields.OneTermNotEqualSelector("status.state", string(v1alpha1.ResourceOnline))}
		err := l.Reader.List(ctx, into, append(slices.Clone(opts), amiss)...)
		if !apierrors.IsBadRequest(err) {
			return err
		}
		// The definition of the kind is older than the selector.
	}
	return l.Reader.List(ctx, into, opts...)
}

// stream asks for a list, and reads it while the API server is still sending it.
func (l *PartialReader) stream(ctx context.Context, kinds string, opts []client.ListOption, read func(io.Reader) error) error {
	var options client.ListOptions
	options.ApplyOptions(opts)
	request := l.rest.Get().NamespaceIfScoped(options.Namespace, options.Namespace != "").Resource(kinds)
	if options.FieldSelector != nil {
		request.Param("fieldSelector", options.FieldSelector.String())
	}
	if options.Limit > 0 {
		request.Param("limit", strconv.FormatInt(options.Limit, 10))
	}
	body, err := request.Stream(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = body.Close() }()
	return read(body)
}

// readPartialGroups reads a list of groups.
func readPartialGroups(from io.Reader, into *v1alpha1.ResourceGroupList) error {
	return readItems(from, &into.ListMeta, func(g *partialGroup) { into.Items = append(into.Items, g.group()) })
}

// readItems reads a list, object by object.
func readItems[T any](from io.Reader, about *metav1.ListMeta, keep func(*T)) error {
	decoder := jsontext.NewDecoder(from, jsontext.AllowDuplicateNames(true)) // the API server has none
	if err := expect(decoder, jsontext.KindBeginObject); err != nil {
		return err
	}
	for decoder.PeekKind() == jsontext.KindString {
		key, err := decoder.ReadToken()
		if err != nil {
			return err
		}
		switch key.String() {
		case "metadata":
			if err := json.UnmarshalDecode(decoder, about); err != nil {
				return err
			}
			continue
		case "items":
		default:
			if err := decoder.SkipValue(); err != nil {
				return err
			}
			continue
		}
		if err := expect(decoder, jsontext.KindBeginArray); err != nil {
			return err
		}
		for decoder.PeekKind() == jsontext.KindBeginObject {
			var item T
			if err := json.UnmarshalDecode(decoder, &item); err != nil {
				return err
			}
			keep(&item)
		}
		if err := expect(decoder, jsontext.KindEndArray); err != nil {
			return err
		}
	}
	return expect(decoder, jsontext.KindEndObject) // an answer that was cut short has none
}

func expect(decoder *jsontext.Decoder, want jsontext.Kind) error {
	if token, err := decoder.ReadToken(); err != nil {
		return fmt.Errorf("reading the API server's response: %w", err)
	} else if token.Kind() != want {
		return errors.New("the API server's response is not a list of objects")
	}
	return nil
}

func (l *partialGroup) group() v1alpha1.ResourceGroup {
	g := v1alpha1.ResourceGroup{ObjectMeta: metav1.ObjectMeta{Namespace: l.Metadata.Namespace, Name: l.Metadata.Name}}
	g.Spec.ClusterName, g.Spec.Mode, g.Spec.Maintenance = l.Spec.ClusterName, l.Spec.Mode, l.Spec.Maintenance
	st := &g.Status
	st.State, st.Owner, st.Since = l.Status.State, l.Status.Owner, l.Status.Since
	st.MembersOnline, st.Conditions = l.Status.MembersOnline, l.Status.Conditions
	for _, m := range l.Status.Members {
		st.Members = append(st.Members, v1alpha1.GroupMember{Node: m.Node, Withdrawn: m.Withdrawn})
	}
	if a := l.Status.Assignment; a != nil {
		st.Assignment = &v1alpha1.Assignment{Epoch: a.Epoch, Unproven: a.Unproven}
	}
	if f := l.Status.LastFailover; f != nil {
		st.LastFailover = &v1alpha1.FailoverRecord{Time: f.Time}
	}
	return g
}
