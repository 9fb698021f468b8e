package listing

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/duration"
	"k8s.io/cli-runtime/pkg/printers"
	"k8s.io/client-go/util/jsonpath"
)

func (q *query) print(out io.Writer, found []unstructured.Unstructured) error {
	list := &unstructured.UnstructuredList{Items: found}
	list.SetGroupVersionKind(schema.GroupVersionKind{Version: "v1", Kind: "List"})
	var result runtime.Object = list
	if len(q.names) == 1 && len(found) == 1 {
		result = &found[0]
	}
	switch format, template, _ := strings.Cut(q.output, "="); format {
	case "", "wide":
		return q.printTables(out, found)
	case "json":
		return new(printers.JSONPrinter).PrintObj(result, out)
	case "yaml":
		return new(printers.YAMLPrinter).PrintObj(result, out)
	case "name":
		return new(printers.NamePrinter).PrintObj(result, out)
	case "jsonpath":
		printer, err := printers.NewJSONPathPrinter(template)
		if err != nil {
			return fmt.Errorf("flag -o: %w", err)
		}
		printer.AllowMissingKeys(true)
		return printer.PrintObj(result, out)
	}
	return errors.New("without the API, -o takes only wide, json, yaml, name and jsonpath=TEMPLATE")
}

func (q *query) printTables(out io.Writer, found []unstructured.Unstructured) error {
	var tables []string
	for _, kind := range q.kinds {
		printer := printers.NewTablePrinter(printers.PrintOptions{
			NoHeaders:     q.noHeaders,
			Wide:          q.output == "wide",
			WithNamespace: q.everywhere && kind.Spec.Scope == apiextensionsv1.NamespaceScoped,
			WithKind:      len(q.kinds) > 1,
			Kind:          schema.GroupKind{Group: kind.Spec.Group, Kind: kind.Spec.Names.Kind},
		})
		var text strings.Builder
		if err := printer.PrintObj(table(kind, found), &text); err != nil {
			return err
		}
		if text.Len() > 0 {
			tables = append(tables, text.String())
		}
	}
	_, err := io.WriteString(out, strings.Join(tables, "\n"))
	return err
}

// table lists the objects of one kind, with the columns that the API server would give them.
func table(kind *definition, found []unstructured.Unstructured) *metav1.Table {
	columns := kind.Spec.Versions[0].AdditionalPrinterColumns
	t := &metav1.Table{ColumnDefinitions: []metav1.TableColumnDefinition{{Name: "Name", Type: "string", Format: "name"}}}
	for _, c := range columns {
		t.ColumnDefinitions = append(t.ColumnDefinitions, metav1.TableColumnDefinition{Name: c.Name, Priority: c.Priority})
	}
	for _, o := range found {
		if o.GetKind() != kind.Spec.Names.Kind {
			continue
		}
		row := metav1.TableRow{Object: runtime.RawExtension{Object: &o}}
		row.Cells = append(row.Cells, o.GetName())
		for _, c := range columns {
			row.Cells = append(row.Cells, cell(c, o))
		}
		t.Rows = append(t.Rows, row)
	}
	return t
}

func cell(column apiextensionsv1.CustomResourceColumnDefinition, o unstructured.Unstructured) string {
	var text strings.Builder
	path := jsonpath.New(column.Name)
	if path.Parse("{"+column.JSONPath+"}") != nil || path.Execute(&text, o.Object) != nil {
		return ""
	}
	if at, err := time.Parse(time.RFC3339, text.String()); err == nil && column.Type == "date" {
		return duration.HumanDuration(time.Since(at))
	}
	return text.String()
}
