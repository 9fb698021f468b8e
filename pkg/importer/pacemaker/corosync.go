package pacemaker

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/quorate/quorate/internal/importer/unrendered"
)

// maxSettingPath bounds the memory, because the path of each setting repeats the names of its sections.
const maxSettingPath = 255

// corosync is a corosync.conf: sections of settings, by corosync.conf(5).
type corosync struct {
	settings []corosyncSetting
	nodes    []map[string]string
}

// corosyncSetting is one value under the path of its sections, such as quorum.two_node.
type corosyncSetting struct {
	path, value string
	line        int
}

// value returns the last value of a path, as corosync does.
func (c *corosync) value(path string) string {
	if c == nil {
		return ""
	}
	for i := len(c.settings) - 1; i >= 0; i-- {
		if c.settings[i].path == path {
			return c.settings[i].value
		}
	}
	return ""
}

// at is the report's element for a setting.
func (c *corosync) at(path string) *element {
	if c == nil {
		return nil
	}
	for i := len(c.settings) - 1; i >= 0; i-- {
		if c.settings[i].path == path {
			return &element{name: "corosync.conf", attrs: []attribute{{name: "id", value: path}}, line: c.settings[i].line}
		}
	}
	return nil
}

// readCorosync reads corosync.conf, if there is one, and reports if it belongs to another cluster.
func (im *importer) readCorosync() error {
	if im.opts.Corosync == nil {
		return nil
	}
	im.opts.CorosyncName = cmp.Or(im.opts.CorosyncName, "corosync.conf")
	text, err := asUTF8(im.opts.Corosync)
	if err == nil {
		im.corosync, err = parseCorosync(text)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", im.opts.CorosyncName, err)
	}
	const path = "totem.cluster_name"
	if ours, theirs := im.c.properties.value("cluster-name"), im.corosync.value(path); ours != "" && theirs != "" && ours != theirs {
		im.report.add(Todo, im.corosync.at(path), "import again with the corosync.conf of a node of "+plain(ours)+", or check the address of every Node",
			"%s belongs to cluster %s, but the CIB to cluster %s", im.opts.CorosyncName, plain(theirs), plain(ours))
	}
	return nil
}

// whyNoAddress explains why a node's address is not known, and what to import with in order to supply it.
func (im *importer) whyNoAddress(n *node) (why, source string) {
	const other = "the corosync.conf of a node of this cluster"
	switch c, file := im.corosync, im.opts.CorosyncName; {
	case c == nil:
		return "the CIB has no address of node " + n.name, "--corosync corosync.conf"
	case len(c.settings) == 0:
		return file + " is empty, so it has no address of node " + n.name, other
	case len(c.nodes) == 0:
		return file + " has no nodelist, so it has no address of node " + n.name, "a corosync.conf that has a nodelist"
	case c.rings(n) == nil:
		return "the nodelist of " + file + " does not have node " + n.name, other
	default:
		return file + " has no IP address of node " + n.name, "IP addresses in the nodelist"
	}
}

// parseCorosync reads the text: `name {`, `}`, `name: value`, comments on lines of their own.
func parseCorosync(data []byte) (*corosync, error) {
	c := &corosync{}
	var open []string
	line := 0
	for text := range strings.SplitSeq(string(data), "\n") {
		line++
		text = strings.TrimSpace(text)
		if err := legibleLine(line, text); err != nil {
			return nil, err
		}
		switch {
		case text == "" || strings.HasPrefix(text, "#"):
		case unrendered.Index(text) >= 0:
			return nil, wrong(line, "%s", unrendered.Message)
		case strings.HasSuffix(text, "{"):
			name := strings.TrimSpace(strings.TrimSuffix(text, "{"))
			if name == "" || strings.ContainsAny(name, ":{}") {
				return nil, wrong(line, "a section without a name: %q", bounded(text, 60))
			}
			open = append(open, name)
			if len(open) > maxDepth {
				return nil, wrong(line, "sections are nested more than %d deep", maxDepth)
			}
			if slices.Equal(open, []string{"nodelist", "node"}) {
				c.nodes = append(c.nodes, map[string]string{})
			}
		case text == "}":
			if len(open) == 0 {
				return nil, wrong(line, "unmatched }")
			}
			open = open[:len(open)-1]
		default:
			if err := c.set(open, text, line); err != nil {
				return nil, err
			}
		}
	}
	if len(open) > 0 {
		return nil, wrong(line, "the section %s is not closed", strings.Join(open, "."))
	}
	return c, nil
}

// set takes the text of a setting inside of the open sections.
func (c *corosync) set(open []string, text string, line int) error {
	name, value, ok := strings.Cut(text, ":")
	if name = strings.TrimSpace(name); !ok || name == "" {
		return wrong(line, "neither a section nor a setting (`name: value`): %q", bounded(text, 60))
	}
	value = strings.TrimSpace(value)
	path := strings.Join(append(slices.Clone(open), name), ".")
	if len(path) > maxSettingPath {
		return wrong(line, "the names of the setting and its sections exceed the limit of %d bytes: shorten them", maxSettingPath)
	}
	c.settings = append(c.settings, corosyncSetting{path, value, line})
	if slices.Equal(open, []string{"nodelist", "node"}) {
		c.nodes[len(c.nodes)-1][name] = value
	}
	return nil
}

// legibleLine refuses a line that no manifest could repeat; comments are not repeated.
func legibleLine(line int, text string) error {
	r, found := illegible(text)
	switch {
	case strings.Contains(text, "\r"):
		return wrong(line, "a line ends with a carriage return alone: convert the line ends to LF")
	case strings.HasPrefix(text, "#"):
	case !utf8.ValidString(text):
		return wrong(line, "this is not UTF-8: convert the file first, for instance with iconv")
	case found:
		return wrong(line, "the character %U is not allowed in a manifest: remove it", r)
	}
	return nil
}

// rings are the addresses of a node by the number of the ring, by its name or, where corosync knows none, by its id.
func (c *corosync) rings(n *node) map[string]string {
	if c == nil {
		return nil
	}
	for _, entry := range c.nodes {
		if entry["name"] != n.name && (entry["name"] != "" || entry["nodeid"] != n.id) && entry["ring0_addr"] != n.name {
			continue
		}
		rings := map[string]string{}
		for name, value := range entry {
			if number, ok := strings.CutPrefix(name, "ring"); ok && strings.HasSuffix(number, "_addr") {
				rings["ring"+strings.TrimSuffix(number, "_addr")] = value
			}
		}
		return rings
	}
	return nil
}
