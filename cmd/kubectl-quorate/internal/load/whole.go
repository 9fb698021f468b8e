package load

import (
	"context"
	"io"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
)

// wholeReader decodes groups and resources while the API server is still sending them. The standard client buffers the
// answer and scans it several times, which takes seconds for thousands of groups.
type wholeReader struct {
	client.Reader
	partial *PartialReader
}

// Whole returns a reader of complete objects. It leaves out only the managed fields of groups and resources.
func (l *PartialReader) Whole() client.Reader { return wholeReader{Reader: l.Reader, partial: l} }

// List implements client.Reader.
func (w wholeReader) List(ctx context.Context, into client.ObjectList, opts ...client.ListOption) error {
	switch list := into.(type) {
	case *v1alpha1.ResourceGroupList:
		return w.partial.stream(ctx, "resourcegroups", opts, readWhole(&list.ListMeta, &list.Items))
	case *v1alpha1.ResourceList:
		return w.partial.stream(ctx, "resources", opts, readWhole(&list.ListMeta, &list.Items))
	}
	return w.Reader.List(ctx, into, opts...)
}

// objectPointer is a pointer to an API object of type T.
type objectPointer[T any] interface {
	*T
	metav1.Object
}

// readWhole returns a function that fills a list from the API server's answer.
func readWhole[T any, P objectPointer[T]](about *metav1.ListMeta, items *[]T) func(io.Reader) error {
	return func(body io.Reader) error {
		return readItems(body, about, func(item *T) {
			P(item).SetManagedFields(nil)
			*items = append(*items, *item)
		})
	}
}
