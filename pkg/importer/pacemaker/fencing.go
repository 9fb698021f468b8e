package pacemaker

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
)

// Fencing devices of a CIB are resources with lists of hosts; here each Node lists its own.

// Bounds of the API.
const (
	maxLevels       = 9
	maxDevices      = 4
	maxLevelTimeout = 10 * time.Minute
)

// level is one level of the fencing topology.
type level struct {
	at      *element
	number  int
	devices []string
	// rank is lower for a more specific target. Only the levels of the lowest rank apply to a node.
	rank    int
	matches func(*node) bool
}

// readDevices decides which fencing devices are imported.
func (im *importer) readDevices() []*device {
	var devices []*device
	for p := range im.c.primitives() {
		if p.fate == fencer {
			if d := im.device(p); d != nil {
				devices = append(devices, d)
			}
		}
	}
	return devices
}

func (im *importer) makeFencing() {
	devices, levels := im.readDevices(), im.levels()
	applied := map[*element]bool{}
	for i, n := range im.c.nodes {
		made := im.result.Nodes[i]
		if action := im.c.fencingProperty("action"); action != nil && (action.value == "off" || action.value == "poweroff") {
			made.Spec.PowerAfterFencing = v1alpha1.PowerOff
		}
		if own := levelsOf(n, levels, applied); len(own) > 0 {
			for _, number := range slices.Sorted(maps.Keys(own)) {
				im.addLevel(made, n, own[number], devices)
			}
			continue
		}
		for _, d := range devices {
			if d.fences(n) {
				im.addFencing(made, n, len(made.Spec.Fencing)+1, d)
			}
		}
	}
	for _, l := range levels {
		if !applied[l.at] {
			im.omit(NotImported, l.at, "", "the fencing level applies to no node, or more specific levels override it")
		}
	}
	for _, d := range devices {
		im.settleDevice(d)
	}
}

func (im *importer) settleDevice(d *device) {
	if len(d.usedBy) == 0 {
		im.drop(d.primitive, "add it to spec.fencing of the Nodes that it fences", "no node uses the fencing device %s", d.id)
		return
	}
	for _, n := range im.c.nodes {
		if plug, listed := d.hosts[n]; listed && !d.usedBy[n] {
			im.report.add(Note, d.at, "", "device %s lists node %s (plug %s), but is in none of that node's imported levels", d.id, n.name, plain(cmp.Or(plug, n.name)))
		}
	}
	im.settlePrimitive(d.primitive)
}

func (im *importer) levels() []level {
	var all []level
	for _, e := range im.c.topology {
		l := level{at: e, devices: strings.FieldsFunc(e.take("devices"), listSeparator)}
		l.number, _ = strconv.Atoi(e.take("index"))
		if name := e.take("target"); name != "" {
			l.matches = func(n *node) bool { return strings.EqualFold(n.name, name) }
		} else if pattern := e.take("target-pattern"); pattern != "" {
			re, err := regexp.Compile(pattern)
			l.rank, l.matches = 1, func(n *node) bool { return err == nil && re.MatchString(n.name) }
			im.omit(Note, e, "", "the pattern %q does not apply to Nodes that you add later", pattern)
		} else {
			name, want := e.take("target-attribute"), e.take("target-value")
			l.rank, l.matches = 2, func(n *node) bool { return n.attrs.find(name) != nil && n.attrs.value(name) == want }
		}
		switch {
		case l.number < 1 || l.number > maxLevels:
			im.omit(NotImported, e, "give it a number from 1 to 9", "%q is not a valid fencing level", e.get("index"))
		case len(l.devices) == 0:
			im.omit(NotImported, e, "", "the fencing level has no device")
		default:
			all = append(all, l)
		}
	}
	return all
}

func lowestRank(n *node, levels []level) int {
	rank := 3
	for _, l := range levels {
		if l.matches(n) {
			rank = min(rank, l.rank)
		}
	}
	return rank
}

// levelsOf returns a node's levels by number, and marks them as applied. Elements with the same number add up to one level.
func levelsOf(n *node, levels []level, applied map[*element]bool) map[int]level {
	own, rank := map[int]level{}, lowestRank(n, levels)
	for _, l := range levels {
		if l.rank == rank && l.matches(n) {
			sum := own[l.number]
			sum.at, sum.number, sum.devices = l.at, l.number, append(sum.devices, l.devices...)
			own[l.number], applied[l.at] = sum, true
		}
	}
	return own
}

// addLevel imports a level of the topology whole or not at all: some of a host's power supplies prove nothing.
func (im *importer) addLevel(made *v1alpha1.Node, n *node, l level, devices []*device) {
	var found []*device
	for _, id := range l.devices {
		at := slices.IndexFunc(devices, func(d *device) bool { return d.id == id && d.fences(n) })
		if at < 0 {
			im.omit(NotImported, l.at, "write the level by hand, with every device that supplies the host with power",
				"level %d of node %s needs device %s, which is not imported or does not list the node", l.number, n.name, id)
			return
		}
		if !slices.Contains(found, devices[at]) {
			found = append(found, devices[at])
		}
	}
	if len(found) > maxDevices {
		im.omit(NotImported, l.at, "switch several outlets with one device, as in plug=1,2",
			"level %d of node %s has %d devices: at most %d are supported", l.number, n.name, len(found), maxDevices)
		return
	}
	im.addFencing(made, n, l.number, found...)
}

// addFencing gives a Node a level of fencing by the devices.
func (im *importer) addFencing(made *v1alpha1.Node, n *node, number int, devices ...*device) {
	if number > maxLevels {
		im.report.add(NotImported, devices[0].at, "", "node %s would have more than %d levels of fencing", n.name, maxLevels)
		return
	}
	level := v1alpha1.FencingLevel{Level: int32(number)}
	var timeout time.Duration
	for _, d := range devices {
		level.Devices = append(level.Devices, im.deviceFor(d, n))
		// Pacemaker's timeouts are for each device, and are a minute by default; here one covers the whole level.
		timeout += cmp.Or(d.timeout, time.Minute)
	}
	if len(devices) > 1 || devices[0].timeout > 0 {
		level.Timeout = seconds(min(timeout, maxLevelTimeout))
	}
	if only := level.Devices[0]; len(devices) == 1 {
		level.Driver, level.Parameters, level.SecretRef, level.Devices = only.Driver, only.Parameters, only.SecretRef, nil
	}
	made.Spec.Fencing = append(made.Spec.Fencing, level)
}
