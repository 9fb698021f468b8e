package manifest

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation/field"
)

const (
	noSuchField  = "there is no such field"
	mustBeQuoted = "must be a string: put the value in quotation marks"
	// durationPattern is the end of the validator's message for a value that is no duration.
	durationPattern = `should match '^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$'`
)

// describe words a schema violation of an object of the given kind. The validator's own text for a wrong type names the type where the
// value belongs.
func describe(k *kind, e *field.Error) string {
	_, types, _ := strings.Cut(e.Detail, " in body must be of type ")
	want, _, _ := strings.Cut(types, ":")
	switch got := e.BadValue; {
	case want == "string" && got == "boolean":
		return mustBeQuoted + "; YAML reads on, off, yes, no, y and n as booleans"
	case want == "string" && (got == "integer" || got == "number"):
		return mustBeQuoted
	case slices.Contains([]string{"string", "integer", "number", "boolean", "array", "object"}, want):
		return fmt.Sprintf("must be of type %s, not %v", want, got)
	case strings.HasSuffix(e.Detail, durationPattern):
		return describeDuration(fmt.Sprint(got))
	case strings.HasPrefix(e.Detail, "metadata.name must be a DNS label"):
		return e.Detail + hostNameHint(k.name)
	}
	message := strings.TrimPrefix(e.ErrorBody(), "Invalid value: ")
	wrongFormat := strings.Contains(e.Detail, " in body should match ")
	if wrongFormat || e.Type == field.ErrorTypeTooLong {
		message += k.purposeHint(e.Field)
	}
	return message
}

// purposeHint continues a message with the first sentence of a field's documentation. A list item has that of its list.
func (k *kind) purposeHint(fieldPath string) string {
	path := steps(fieldPath)
	if strings.HasSuffix(fieldPath, "]") {
		path = path[:len(path)-1]
	}
	s := schemaAt(k.structural, path)
	if s == nil || s.Description == "" {
		return ""
	}
	text := strings.Join(strings.Fields(s.Description), " ")
	sentence, _, _ := strings.Cut(text, ". ")
	return "; " + strings.TrimSuffix(sentence, ".")
}

var daysOrWeeks = regexp.MustCompile(`^(\d{1,5}) ?([dw])$`)

func describeDuration(value string) string {
	message := fmt.Sprintf("%q has the wrong format: a duration has the units ms, s, m and h", value)
	m := daysOrWeeks.FindStringSubmatch(value)
	if m == nil {
		return message + ", as in 90s or 1h30m"
	}
	count, _ := strconv.Atoi(m[1]) // at most five digits
	return fmt.Sprintf("%s; write %dh", message, count*map[string]int{"d": 24, "w": 7 * 24}[m[2]])
}

// hostNameHint continues a message about an invalid name.
func hostNameHint(kindName string) string {
	if kindName != "Node" {
		return ""
	}
	return "; put the host's full name in spec.hostName"
}

// withoutExample cuts the examples and the regular expression from a message about a name or label.
func withoutExample(message string) string {
	why, _, _ := strings.Cut(message, " (e.g.")
	return why
}

// withoutConsequences drops the errors that only follow from one of the schema's errors: the supported values of a field that has a
// wrong type, and rules that could not be evaluated on a malformed value.
func withoutConsequences(errs, causes field.ErrorList) field.ErrorList {
	if len(causes) == 0 {
		return errs
	}
	mistyped := map[string]bool{}
	for _, e := range causes {
		mistyped[e.Field] = mistyped[e.Field] || e.Type == field.ErrorTypeTypeInvalid
	}
	return slices.DeleteFunc(slices.Clone(errs), func(e *field.Error) bool {
		return e.Type == field.ErrorTypeNotSupported && mistyped[e.Field] || strings.Contains(e.Detail, " evaluating rule: ")
	})
}
