// Package blueprint defines the wizards. `kubectl quorate create` derives its flags from them, and the console its forms.
//
// A Wizard lists its fields. Wizard.Fill combines them with the user's values and the cluster's objects into a Form, which
// knows each field's default and choices. Form.Build turns the form into objects, and validates them with the CRD schemas
// and pkg/validation. The package does no I/O.
package blueprint

import (
	"iter"
	"slices"
)

// Wizard describes how to create one kind of thing.
type Wizard struct {
	// Kind is the name of the subcommand, and the last part of the URL.
	Kind string
	// Title is a noun, and Summary one sentence.
	Title, Summary string
	// Examples are arguments for `kubectl quorate create KIND`.
	Examples []string
	Sections []Section
	// Standalone is true if the wizard works without an existing Cluster.
	Standalone bool

	build func(*draft)
}

// Section is a group of related fields.
type Section struct {
	Title  string
	Fields []Field
	// Advanced marks a section that most users can skip.
	Advanced bool
}

// Type is the syntax of a field's value.
type Type string

// Types of fields.
const (
	// Text is one string. Its choices are suggestions.
	Text Type = ""
	// OneOf is one of the field's choices.
	OneOf Type = "one-of"
	// Switch is "true" or empty.
	Switch Type = "switch"
	// Words is a list whose items are separated by commas or white space.
	Words Type = "words"
	// Lines is a list whose items may contain any text.
	Lines Type = "lines"
	// Command is a program and its arguments, quoted as in a shell. Nothing in it is expanded.
	Command Type = "command"
	// Document is a long text. The command line reads it from a file.
	Document Type = "document"
)

// Fields that the command line sets with an argument or a global flag.
const (
	NameField      = "name"
	NamespaceField = "namespace"
	CommandField   = "command"
)

// Field is one question of a wizard.
type Field struct {
	// Name is the name of the flag and of the form control.
	Name  string
	Label string
	// Hint consists of whole sentences that make sense without the label.
	Hint    string
	Example string
	Type    Type
	// Options are the choices that do not depend on the cluster.
	Options []Choice
	// When, if set, limits the field to some values of other fields.
	When *Condition

	required func(*Form) bool
	// fallback computes the default.
	fallback func(*Form) string
	// defaultText describes a default that depends on the cluster or on other fields.
	defaultText string
	discover    func(*Form) []Choice
	// detail describes what the cluster offers or allows.
	detail func(*Form) string
	// paths are the API fields whose errors belong to this field. The longest matching path wins. [] matches any index.
	paths []string
}

// Choice is a value that a field offers.
type Choice struct{ Value, Description string }

// Condition says when a field applies.
type Condition struct {
	// Text completes the sentence "The field applies only ...".
	Text  string
	holds func(*Form) bool
}

// All returns the wizards: first those that set up a cluster, then those for workloads.
func All() []*Wizard { return wizards }

var wizards = []*Wizard{
	clusterWizard(), nodeWizard(), quorumWizard(), fencingWizard(),
	virtualServerWizard(), applicationWizard(), serviceWizard(), containerWizard(), fileShareWizard(), balancerWizard(),
	postgreSQLWizard(), replicatedDiskWizard(), ocfWizard(), machineWizard(),
}

// Find returns the wizard of a kind, or nil.
func Find(kind string) *Wizard {
	if i := slices.IndexFunc(wizards, func(w *Wizard) bool { return w.Kind == kind }); i >= 0 {
		return wizards[i]
	}
	return nil
}

// Fields iterates over the fields of all sections.
func (w *Wizard) Fields() iter.Seq[*Field] {
	return func(yield func(*Field) bool) {
		for _, section := range w.Sections {
			for i := range section.Fields {
				if !yield(&section.Fields[i]) {
					return
				}
			}
		}
	}
}

// Field returns the field of that name, or nil.
func (w *Wizard) Field(name string) *Field {
	for field := range w.Fields() {
		if field.Name == name {
			return field
		}
	}
	return nil
}

func always(*Form) bool { return true }

func fixed(value string) func(*Form) string { return func(*Form) string { return value } }

// given is the condition that another field has a value.
func given(name, text string) *Condition {
	return &Condition{Text: text, holds: func(f *Form) bool { return f.get(name) != "" }}
}

// is is the condition that another field has one of the values.
func is(name, text string, values ...string) *Condition {
	return &Condition{Text: text, holds: func(f *Form) bool { return slices.Contains(values, f.get(name)) }}
}

// only returns the field with a condition.
func (f Field) only(when *Condition) Field {
	f.When = when
	return f
}
