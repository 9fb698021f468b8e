package blueprint

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/kballard/go-shellquote"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/util/validation"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/domainxml"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/pkg/nearest"
)

// MaxValue is the size of the largest value of a field, in bytes.
const MaxValue = 16 << 10

// MaxDocument is that size for a field of type Document.
const MaxDocument = domainxml.MaxSize

// draft collects a Result while a wizard builds it.
type draft struct {
	*Form
	Result
	// members are the resources of the group: the new ones, then the existing ones.
	members []*v1alpha1.Resource
}

// fail records an error. Only the first error of a field is kept, because later ones tend to follow from it.
func (d *draft) fail(field, format string, args ...any) {
	d.report(Problem{Field: field, Message: fmt.Sprintf(format, args...)})
}

func (d *draft) report(p Problem) {
	if !slices.ContainsFunc(d.Errors, func(old Problem) bool { return old.Field == p.Field && (p.Field != "" || old == p) }) {
		d.Errors = append(d.Errors, p)
	}
}

func (d *draft) warn(field, format string, args ...any) {
	d.Warnings = append(d.Warnings, Problem{Field: field, Message: fmt.Sprintf(format, args...)})
}

func (d *draft) add(kind string, object client.Object) {
	object.GetObjectKind().SetGroupVersionKind(v1alpha1.SchemeGroupVersion.WithKind(kind))
	d.Objects = append(d.Objects, object)
}

// prepare records something that the user has to do outside of the wizard.
func (d *draft) prepare(text string, commands ...string) {
	d.Preparations = append(d.Preparations, Instruction{Text: text, Commands: commands})
}

// checkText refuses values that are too long or are not text, and reports whether all are acceptable.
func (d *draft) checkText() bool {
	for field := range d.Fields() {
		limit := MaxValue
		if field.Type == Document {
			limit = MaxDocument
		}
		switch value := strings.Join(d.values[field.Name], "\n"); {
		case !d.Applies(field):
		case len(value) > limit:
			d.fail(field.Name, "the value has %d bytes, and the limit is %d", len(value), limit)
		case !utf8.ValidString(value) || strings.ContainsFunc(value, unprintable):
			d.fail(field.Name, "the value contains a control character or invalid UTF-8: remove it")
		}
	}
	return len(d.Errors) == 0
}

// unprintable also covers the characters that YAML forbids or reads as a line break.
func unprintable(r rune) bool {
	return unicode.IsControl(r) && r != '\n' && r != '\t' || strings.ContainsRune("\u2028\u2029\ufeff\ufffe\uffff", r)
}

// checkFields applies the rules that follow from the definitions of the fields.
func (d *draft) checkFields() {
	for field := range d.Fields() {
		value := d.get(field.Name)
		switch {
		case !d.Applies(field):
		case field.Type == OneOf && d.Typed(field.Name):
			d.checkChoice(field.Name, d.typed(field.Name), choiceValues(d.Choices(field)))
		case value == "":
			if d.Required(field) {
				d.report(Problem{Field: field.Name, Message: "a value is required", Missing: true})
			}
		case field.Name == NameField || field.Name == NamespaceField:
			d.checkLabel(field.Name, value)
		case field.Type == Switch:
			d.checkChoice(field.Name, value, []string{"true", "false"})
		case field.Type == Words && field.required != nil && len(splitWords(value)) == 0:
			d.fail(field.Name, "the list has no items")
		}
	}
}

func (d *draft) checkChoice(field, value string, choices []string) {
	if !slices.Contains(choices, value) {
		d.fail(field, "%q is not a choice%s", value, nearest.Hint(value, choices))
	}
}

func (d *draft) checkLabel(field, value string) {
	if why := labelProblem(value); why != "" {
		d.fail(field, "%q %s", value, why)
	}
}

func labelProblem(name string) string {
	if len(validation.IsDNS1123Label(name)) > 0 {
		return "is not a valid name: use at most 63 lower-case letters, digits and hyphens, with no hyphen at either end"
	}
	return ""
}

// number parses a field's value. It returns zero if the field is empty or invalid.
func (d *draft) number(field, text string, least, most int32) int32 {
	n, err := strconv.ParseInt(text, 10, 32)
	if text != "" && (err != nil || n < int64(least) || n > int64(most)) {
		d.fail(field, "%q is not a number from %d to %d", text, least, most)
		return 0
	}
	return int32(n)
}

func (d *draft) port(field, text string) int32 { return d.number(field, text, 1, 65535) }

// quantity returns nil if the field is empty or invalid.
func (d *draft) quantity(field string) *resource.Quantity {
	text := d.get(field)
	if text == "" {
		return nil
	}
	// Parsing a large exponent takes minutes.
	if len(text) <= 32 && !strings.ContainsAny(text, "eE") {
		if q, err := resource.ParseQuantity(text); err == nil && q.Sign() > 0 {
			return &q
		}
	}
	d.fail(field, "%q is not a positive quantity, such as %s", text, d.Field(field).Example)
	return nil
}

func (d *draft) command() []string {
	words, err := shellquote.Split(d.get(CommandField))
	if err != nil {
		d.fail(CommandField, "%s: close the quotation, or escape the character with a backslash", strings.ToLower(err.Error()))
	}
	if strings.ContainsFunc(first(words), unicode.IsSpace) {
		d.warn(CommandField, "the program's path %q contains a space: if it includes arguments, remove the quotes around it", words[0])
	}
	return words
}

// parameters parses the field "parameter". It never repeats a line in an error, because the line may hold a password.
func (d *draft) parameters() []v1alpha1.NameValue {
	var list []v1alpha1.NameValue
	for i, line := range d.lines("parameter") {
		if name, value, found := strings.Cut(line, "="); found {
			list = append(list, v1alpha1.NameValue{Name: strings.TrimSpace(name), Value: value})
		} else {
			d.fail("parameter", "entry %d is not of the form NAME=VALUE", i+1)
		}
	}
	return list
}

// secretName checks the name of a Secret. It neither returns nor repeats an invalid name, which may be a password.
func (d *draft) secretName(field, name string) string {
	if name != "" && len(validation.IsDNS1123Subdomain(name)) > 0 {
		d.fail(field, "this is not the name of a Secret: use lower-case letters, digits, hyphens and dots, and never enter a password here")
		return ""
	}
	return name
}

// needSecret tells the user how to create a Secret and let the agents read it. source holds flags of `kubectl create secret`.
func (d *draft) needSecret(text, namespace, name, source, verbs string) {
	kubectl := manual.Commands("kubectl -n ") + namespace + " create "
	d.prepare(text,
		kubectl+"secret generic "+name+" "+source,
		kubectl+"role "+name+" --verb="+verbs+" --resource=secrets --resource-name="+name,
		kubectl+"rolebinding "+name+" --role="+name+" --group=quorate:agents --serviceaccount="+v1alpha1.SystemNamespace+":quorate-agent")
}

// localSecret returns a reference to the Secret that a field names in the form's namespace, or nil.
func (d *draft) localSecret(field, content, source string) *v1alpha1.LocalSecretReference {
	name := d.secretName(field, d.get(field))
	if name == "" {
		return nil
	}
	d.needSecret("Create the Secret "+name+" unless it exists, and let the agents read it. "+content, d.namespace(), name, source, "get")
	return &v1alpha1.LocalSecretReference{Name: name}
}
