package main

import (
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strings"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
)

// shortText is the length below which repeating descriptions is easier to read than a reference.
const shortText = 70

// typeRule matches the rule that every resource type has.
var typeRule = regexp.MustCompile(`^\w+ must be set for type \w+`)

// earlier returns the object in which the page has described a schema under that name. If there is none, it records
// this object.
func (page *document) earlier(object, name string, s *apiextensionsv1.JSONSchemaProps) string {
	encoded, err := json.Marshal(s)
	if err != nil {
		panic(err) // it was decoded from JSON
	}
	key := name + string(encoded)
	first := page.described[key]
	if first == "" {
		page.described[key] = strings.TrimSuffix(page.table+"."+object, ".")
	}
	return strings.TrimPrefix(first, page.table+".")
}

// sameFields returns an earlier object whose fields have the same names, defaults, descriptions and rules.
func (page *document) sameFields(object string, s *apiextensionsv1.JSONSchemaProps) string {
	if len(s.Properties) == 0 {
		return ""
	}
	return page.earlier(object, "", &apiextensionsv1.JSONSchemaProps{Properties: s.Properties, Required: s.Required})
}

// splitFields returns the names of the fields to describe, and the labels of the others by the object that has them too.
func (page *document) splitFields(prefix string, s *apiextensionsv1.JSONSchemaProps) ([]string, map[string][]string) {
	first := map[string]string{}
	length := map[string]int{}
	names := slices.Sorted(maps.Keys(s.Properties))
	for _, name := range names {
		p := s.Properties[name]
		first[name] = page.earlier(prefix, name, &p)
		length[first[name]] += len(meaning(&p))
	}
	var own []string
	shared := map[string][]string{}
	for _, name := range names {
		if object := first[name]; object != "" && length[object] >= shortText {
			shared[object] = append(shared[object], label(prefix, name, s))
		} else {
			own = append(own, name)
		}
	}
	return own, shared
}

// withoutSubject leaves out the field's name where a sentence begins with it, because the row has named it.
func withoutSubject(name, text string) string {
	text = strings.ReplaceAll(text, "Rule: "+name+" must ", "Must ")
	subject := regexp.MustCompile(`^` + name + ` (?:(?:is|are) (\w)|(\w\w+s ))`)
	return subject.ReplaceAllString(text, "$1$2")
}
