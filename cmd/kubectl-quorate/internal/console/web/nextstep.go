package web

import (
	"net/url"
	"regexp"
	"strings"
)

var (
	// bareCommand matches a command without backquotes, up to the punctuation or the word that continues the sentence.
	bareCommand = regexp.MustCompile(`(^|: |; |run |with |then )((?:kubectl|quorate|quorate-agent|systemctl|etcdctl) [^;,(` + "`" +
		`]*?)($|[;,]| \(| on | for | lists )`)
	// objectCommand captures the verb, the kind, the name and the namespace in a command about a group or a resource.
	objectCommand = regexp.MustCompile(`(?:quorate|kubectl) (logs|online|move|events|explain|tree|describe|promote|reinitialize|nlb resume) ` +
		`(?:(rg|res)[/ ])?([-a-z0-9.]+)[^;,]*? -n ([-a-z0-9]+)`)
)

// quoteCommands puts backquotes around the commands in a finding's next step, which is written for a terminal.
func quoteCommands(next string) string { return bareCommand.ReplaceAllString(next, "$1`$2`$3") }

// stepButtons returns a button for each command in a next step that has a page in the console.
func stepButtons(next string) Toolbar {
	var bar Toolbar
	for _, m := range objectCommand.FindAllStringSubmatch(next, -1) {
		bar = append(bar, stepButton(m[1], m[2], m[3], m[4]))
	}
	if strings.Contains(next, "quorate validate") {
		bar = append(bar, Button{Label: "Validation", Href: "/validation"})
	}
	return bar
}

func stepButton(verb, kind, name, namespace string) Button {
	path := GroupPath(namespace, name)
	if kind == "res" {
		path = ResourcePath(namespace, name)
	}
	switch verb {
	case "logs":
		return Button{Label: "Logs", Href: "/logs" + path}
	case "online":
		return Button{Label: "Bring online", Href: "/actions/online" + path}
	case "move":
		return Button{Label: "Move", Href: "/actions/move" + path}
	case "events":
		return Button{Label: "Events", Href: "/events?q=" + url.QueryEscape(namespace+"/"+name)}
	case "promote", "reinitialize":
		return Button{Label: "Instances", Href: ResourcePath(namespace, name)}
	case "nlb resume":
		return Button{Label: "Members", Href: ResourcePath(namespace, name)}
	}
	return Button{Label: "Details", Href: path}
}
