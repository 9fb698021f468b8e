package blueprint

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"

	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/operation"
	"github.com/quorate/quorate/pkg/snapshot"
)

// Result is what a form produces. If it has Errors, its objects are only a preview.
type Result struct {
	// Name is the name that the user chose.
	Name string
	// Objects have no status, and no fields that the API server would fill in.
	Objects []client.Object
	// YAML holds the Objects as manifests.
	YAML []byte

	Errors, Warnings []Problem
	// NotAllowed is true if an edit of the Cluster's allowedResourceTypes would fix an error.
	NotAllowed bool
	// Preparations are what the user has to do before the objects can work.
	Preparations []Instruction
	// Usage tells how clients reach the result. Its Text may be empty.
	Usage Instruction

	// defaulted are the Objects as the API server would store them.
	defaulted *snapshot.Objects
	// resumed is true if an interrupted run has created some of the Objects.
	resumed bool
}

// Problem is an error or a warning.
type Problem struct {
	// Field is the name of the field that caused it, or empty if no single field did.
	Field   string
	Message string
	// Missing is true if a required field is empty.
	Missing bool
}

// Instruction is a sentence, with shell commands that carry it out.
type Instruction struct {
	Text     string
	Commands []string
	// Password names the Secret that the commands create, if a random password is all that it needs.
	Password string
}

// Build returns the objects that the form describes, and everything that is wrong with them.
func (f *Form) Build() *Result {
	r := f.buildNew()
	return cmp.Or(f.resume(r.Objects), r)
}

func (f *Form) buildNew() *Result {
	d := &draft{Form: f}
	if !d.checkText() {
		return &d.Result
	}
	d.checkFields()
	f.build(d)
	d.warnOfUnstableDevices()
	d.Name = f.objects.Name
	if f.Field(NameField) != nil {
		d.Name = f.name()
	}
	if err := d.encode(); err != nil {
		d.fail("", "%v", err)
		return &d.Result
	}
	d.validate()
	d.sortErrors()
	return &d.Result
}

// sortErrors puts the errors in the order of their fields.
func (d *draft) sortErrors() {
	order := map[string]int{"": -1}
	for field := range d.Fields() {
		order[field.Name] = len(order)
	}
	slices.SortStableFunc(d.Errors, func(a, b Problem) int { return order[a.Field] - order[b.Field] })
}

func (r *Result) encode() error {
	documents := make([][]byte, len(r.Objects))
	for i, object := range r.Objects {
		var err error
		if documents[i], err = yaml.Marshal(object); err != nil {
			return fmt.Errorf("writing the manifest of %s: %w", object.GetName(), err)
		}
	}
	r.YAML = bytes.Join(documents, []byte("---\n"))
	return nil
}

// Edits returns the existing object that the form changes, or nil if it only creates objects.
func (f *Form) Edits() client.Object {
	for _, object := range f.Editable() {
		if f.Field(NameField) == nil || object.GetName() == f.get(NameField) {
			return object
		}
	}
	return nil
}

// Editable returns the objects that the wizard could change, whatever the user enters.
func (f *Form) Editable() []client.Object {
	var objects []client.Object
	switch {
	case f.Kind == quorumKind && f.objects.Quorum != nil:
		objects = append(objects, f.objects.Quorum)
	case f.Kind == fencingKind:
		for _, n := range f.objects.Nodes {
			objects = append(objects, n)
		}
	}
	return objects
}

// Plan returns the change that applies a result without errors.
func (f *Form) Plan(r *Result) *operation.Plan {
	if existing := f.Edits(); existing != nil {
		return operation.Edit(existing, operation.Find(r.defaulted, existing))
	}
	var objects []client.Object
	for _, object := range r.Objects {
		if !r.resumed || !f.exists(object) {
			objects = append(objects, operation.Find(r.defaulted, object))
		}
	}
	return operation.Create(objects...)
}

// JSON returns the Objects as a Kubernetes List.
func (r *Result) JSON() ([]byte, error) {
	list, err := json.MarshalIndent(struct {
		APIVersion string          `json:"apiVersion"`
		Kind       string          `json:"kind"`
		Items      []client.Object `json:"items"`
	}{"v1", "List", r.Objects}, "", "  ")
	return append(list, '\n'), err
}
