package compat

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// schema is a node of an OpenAPI or JSON schema, by keyword. Values are canonical JSON.
type schema map[string]json.RawMessage

// as decodes a keyword's value; an absent keyword is the zero value.
func as[T any](raw json.RawMessage) (v T) {
	if raw != nil {
		if err := json.Unmarshal(raw, &v); err != nil {
			panic(fmt.Sprintf("malformed schema %.80s: %v", raw, err))
		}
	}
	return v
}

// breaking lists the changes from old to next that could refuse, prune or reinterpret a value that old accepted. Any
// change that it does not know to be safe counts.
func breaking(path string, old, next schema) (found []string) {
	if next == nil {
		return []string{path + ": removed"}
	}
	keywords := maps.Clone(old)
	maps.Copy(keywords, next)
	for _, keyword := range slices.Sorted(maps.Keys(keywords)) {
		was, is := old[keyword], next[keyword]
		switch {
		case bytes.Equal(was, is):
		case slices.Contains([]string{"properties", "definitions", "$defs"}, keyword):
			found = append(found, breakingFields(path, as[map[string]schema](was), as[map[string]schema](is))...)
		case (keyword == "items" || keyword == "additionalProperties") && isObject(was) && isObject(is):
			found = append(found, breaking(path+"[]", as[schema](was), as[schema](is))...)
		default:
			for _, change := range tightened(keyword, was, is) {
				found = append(found, path+": "+change)
			}
		}
	}
	return found
}

func isObject(raw json.RawMessage) bool { return bytes.HasPrefix(raw, []byte("{")) }

func breakingFields(path string, old, next map[string]schema) (found []string) {
	for _, name := range slices.Sorted(maps.Keys(old)) {
		found = append(found, breaking(path+"."+name, old[name], next[name])...)
	}
	for _, name := range slices.Sorted(maps.Keys(next)) {
		// The default would appear in stored objects and change their fingerprints.
		if old[name] == nil && next[name]["default"] != nil && strings.HasPrefix(path, "resources.v1alpha1.spec") {
			found = append(found, path+"."+name+": a new default restarts running resources")
		}
	}
	return found
}

func tightened(keyword string, was, is json.RawMessage) []string {
	safe := false
	switch keyword {
	case "description", "title", "example":
		safe = true
	case "required":
		return extra("requires", items(is), items(was))
	case "x-kubernetes-validations":
		return extra("new rule", rules(is), rules(was))
	case "shortNames", "categories", "selectableFields":
		return extra(keyword+" lacks", items(was), items(is))
	case "enum":
		if was != nil && is != nil {
			return extra("enum lacks", items(was), items(is))
		}
		safe = is == nil
	case "maximum", "maxLength", "maxItems", "maxProperties":
		safe = is == nil || ascending(was, is)
	case "minimum", "minLength", "minItems", "minProperties":
		safe = is == nil || ascending(is, was)
	case "pattern":
		safe = is == nil
	}
	if safe {
		return nil
	}
	return []string{fmt.Sprintf("%s is now [%s]", keyword, string(is))}
}

func ascending(a, b json.RawMessage) bool {
	return a != nil && b != nil && as[float64](a) <= as[float64](b)
}

func items(raw json.RawMessage) (list []string) {
	for _, item := range as[[]json.RawMessage](raw) {
		list = append(list, string(item))
	}
	return list
}

func rules(raw json.RawMessage) (list []string) {
	for _, validation := range as[[]schema](raw) {
		list = append(list, strings.Join(strings.Fields(as[string](validation["rule"])), " "))
	}
	return list
}

// extra labels the items of list that are not in other.
func extra(label string, list, other []string) (found []string) {
	for _, item := range list {
		if !slices.Contains(other, item) {
			found = append(found, label+" "+item)
		}
	}
	return found
}
