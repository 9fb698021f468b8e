package overview

import (
	"cmp"
	"fmt"
	"slices"
)

// Changes are what is different between two looks at a cluster, a sentence each: the verdict, findings, nodes, groups.
func Changes(before, after *Overview) []string {
	var list []string
	if before.Verdict() != after.Verdict() {
		list = append(list, fmt.Sprintf("%s: %s -> %s", after.Cluster, before.Verdict(), after.Verdict()))
	}
	if is := after.Quorum.sentence(); is != before.Quorum.sentence() {
		list = append(list, "quorum: "+is)
	}
	list = append(list, differences(before.Nodes, after.Nodes, func(n *Node) (string, string) {
		text := n.State
		for _, note := range n.Notes {
			text += ", " + note
		}
		return "qnode/" + n.Name, text
	})...)
	list = append(list, differences(before.Groups, after.Groups, func(g *Group) (string, string) {
		text := g.State + " on " + cmp.Or(g.Node, "no node")
		if g.Migration != "" {
			text += " (" + g.Migration + ")"
		}
		return "rg/" + g.Name + " -n " + g.Namespace, text
	})...)
	for i := range after.Findings {
		if f := &after.Findings[i]; !slices.ContainsFunc(before.Findings, f.same) {
			list = append(list, fmt.Sprintf("%s: %s: %s (%s)", f.Severity, f.Object(), f.Message, f.Reason))
		}
	}
	for i := range before.Findings {
		if f := &before.Findings[i]; !slices.ContainsFunc(after.Findings, f.same) {
			list = append(list, fmt.Sprintf("resolved: %s: %s", f.Object(), f.Reason))
		}
	}
	return list
}

// same says that two findings are one that lasts, though its message may have changed.
func (f *Finding) same(g Finding) bool {
	return f.Kind == g.Kind && f.Namespace == g.Namespace && f.Name == g.Name && f.Reason == g.Reason
}

// differences compares rows by their names; tell returns a row's name and what is said of it.
func differences[T any](before, after []T, tell func(*T) (name, text string)) []string {
	old := make(map[string]string, len(before))
	for i := range before {
		name, text := tell(&before[i])
		old[name] = text
	}
	var list []string
	for i := range after {
		name, text := tell(&after[i])
		switch was, known := old[name]; {
		case !known:
			list = append(list, name+": new, "+text)
		case was != text:
			list = append(list, name+": "+was+" -> "+text)
		}
		delete(old, name)
	}
	for i := range before {
		if name, _ := tell(&before[i]); old[name] != "" {
			list = append(list, name+": deleted")
		}
	}
	return list
}
