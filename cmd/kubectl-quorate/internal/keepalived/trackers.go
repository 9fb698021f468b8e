package keepalived

import (
	"cmp"
	"fmt"
	"math"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/keepalived/conf"
	"github.com/quorate/quorate/internal/importer/report"
)

// The keywords of the lists of trackers.
const (
	trackScript    = "track_script"
	trackProcess   = "track_process"
	trackFile      = "track_file"
	trackInterface = "track_interface"
)

type trackerKey struct{ kind, name string }

// tracker is a check that an instance or a sync group follows.
type tracker struct {
	trackerKey
	check
	at *conf.Statement
	// definition is the scope of the block that defines the tracker.
	definition *scope
	weight     int
	rise       int
	// usesKeepalived marks a script that may hand the addresses over by stopping keepalived, whatever its weight.
	usesKeepalived bool
}

// check is a command that must keep succeeding.
type check struct {
	argv []string
	// process is counted if there is no argv.
	process           v1alpha1.ProcessProbe
	user              string
	interval, timeout time.Duration
	// fall is the number of consecutive failures that count as one.
	fall int
	// reverse makes success the failure.
	reverse bool
	// findsFault says that the check succeeds when keepalived's own check would fail.
	findsFault bool
}

func (c *check) imported() bool { return c.argv != nil || c.process.Pattern != "" }

// identity is equal for trackers that become the same resource.
func (t *tracker) identity() string {
	return strings.Join(append([]string{
		t.user, t.interval.String(), t.timeout.String(), strconv.Itoa(t.fall), strconv.FormatBool(t.reverse), strconv.FormatBool(t.weight == 0),
		fmt.Sprint(t.process, t.findsFault),
	}, t.argv...), "\x00")
}

// bonus is what the tracker adds to the priority while it is healthy. A failure takes the absolute weight away from that.
func (t *tracker) bonus() int {
	if t.reverse {
		return max(-t.weight, 0)
	}
	return max(t.weight, 0)
}

func (t *tracker) penalty() int { return max(t.weight, -t.weight) }

// builtinCheck is a check for something that keepalived watches without a script.
func builtinCheck(argv []string) check {
	return check{argv: argv, interval: time.Second, timeout: 5 * time.Second, fall: 1}
}

func (h *host) indexDefinitions() {
	kinds := map[string]string{"vrrp_script": trackScript, "vrrp_track_process": trackProcess, "track_file": trackFile, "vrrp_track_file": trackFile}
	h.definitions, h.trackers = map[trackerKey]*conf.Statement{}, map[trackerKey]*tracker{}
	for _, s := range h.root.Block {
		if key := (trackerKey{kinds[s.Keyword], argument(s, 0)}); key.kind != "" && h.definitions[key] == nil {
			h.definitions[key] = s
		}
	}
}

func (im *importer) readTrackers(h *host, parent *conf.Statement) []tracker {
	var trackers []tracker
	for _, kind := range []string{trackInterface, trackFile, trackProcess, trackScript} {
		for _, item := range im.items(parent, kind) {
			defined := im.definition(h, trackerKey{kind, item.Keyword}, item)
			if defined == nil {
				im.drop(im.read[item], report.Todo, item, "define it or remove it, and import again", "this entry of %s is not defined", kind)
				continue
			}
			t := *defined
			if t.at = item; len(item.Args) > 0 {
				im.readWeight(&t, item, append([]string{}, item.Args...))
			}
			if t.definition != nil {
				im.read[parent].needs = append(im.read[parent].needs, t.definition)
			}
			if t.imported() {
				trackers = append(trackers, t)
			}
		}
	}
	return trackers
}

// readWeight reads "weight N [reverse|noreverse]".
func (im *importer) readWeight(t *tracker, s *conf.Statement, words []string) {
	words = append(words, "", "", "")
	weight, err := strconv.Atoi(words[1])
	if words[0] != "weight" || err != nil || weight < -254 || weight > 254 || !slices.Contains([]string{"", "reverse", "noreverse"}, words[2]) || words[3] != "" {
		im.invalid(s, "weight N, from -254 to 254, and optionally reverse or noreverse")
		return
	}
	t.weight, t.reverse = weight, words[2] == "reverse" || t.reverse && words[2] == ""
}

var deviceName = regexp.MustCompile(`^\w[\w.@+-]{0,14}$`)

// definition returns a tracker with its default weight, or nil. Its check may not be imported.
func (im *importer) definition(h *host, key trackerKey, use *conf.Statement) *tracker {
	if key.kind == trackInterface {
		if !deviceName.MatchString(key.name) {
			return nil
		}
		return &tracker{trackerKey: key, at: use, check: builtinCheck([]string{"/usr/bin/env", "grep", "-qx", "1", "/sys/class/net/" + key.name + "/carrier"})}
	}
	s := h.definitions[key]
	if t := h.trackers[key]; t != nil || s == nil {
		return t
	}
	t := &tracker{trackerKey: key, definition: &scope{}}
	h.trackers[key], im.read[s] = t, t.definition
	switch key.kind {
	case trackScript:
		im.readScript(h, s, t)
	case trackProcess:
		im.readProcess(s, t)
	default:
		im.readFile(s, t)
	}
	if !t.imported() && t.definition.blockedBy == nil {
		im.drop(t.definition, report.Todo, s, "complete it and import again", "the block does not say what to check")
	}
	if weight := im.one(s, anyNumber, "weight"); weight != nil {
		im.readWeight(t, weight, append([]string{"weight"}, weight.Args...))
	}
	return t
}

func (im *importer) readScript(h *host, s *conf.Statement, t *tracker) {
	if script := im.one(s, anyNumber, "script"); script != nil {
		var rest []string
		if t.argv, rest = im.command(script); len(rest) > 0 {
			im.drop(t.definition, report.Todo, script, "put the command and its arguments in one pair of quotes, and import again",
				"keepalived ignores the words after the command")
		}
		t.usesKeepalived = im.inspect(h, script, t.argv,
			"remove that command; to cause a failover, exit with 1 instead and remove the script's weight; then import again")
	}
	t.interval = im.interval(s, time.Second, "interval")
	t.timeout = im.seconds(s, t.interval, "timeout")
	t.fall, t.rise = im.number(s, "fall", 1, 1000, 1), im.number(s, "rise", 1, 1000, 1)
	if t.rise > 1 {
		im.add(report.Changed, s, "", "rise %d is not counted: a host is healthy after one success", t.rise)
	}
	im.flag(s, "init_fail") // a resource is never online before its check has passed
	if user := im.one(s, anyNumber, "user"); user != nil {
		t.user = im.account(user, user.Args)
	}
	t.user = im.scriptAccount(h, t.user)
}

// maxProcessName is the length to which Linux cuts the name of a process.
const maxProcessName = 15

// processSelector converts the words of "process", with the settings param_match and full_command.
func processSelector(words []string, match string, whole bool) v1alpha1.ProcessProbe {
	pattern, bare := "^"+regexp.QuoteMeta(strings.Join(words, " ")), len(words) == 1
	switch {
	case bare && match == "" && !whole && len(words[0]) <= maxProcessName:
		return v1alpha1.ProcessProbe{Pattern: pattern + "$"}
	case bare && match != "exact", match == "partial":
		pattern += "( |$)"
	case match != "initial":
		pattern += "$"
	}
	return v1alpha1.ProcessProbe{Pattern: pattern, FullCommand: true}
}

func (im *importer) readProcess(s *conf.Statement, t *tracker) {
	process := im.one(s, anyNumber, "process")
	if process == nil || argument(process, 0) == "" || !im.usable(process, process.Args) {
		return
	}
	match := ""
	if setting := im.one(s, 1, "param_match"); setting != nil {
		match = cmp.Or(argument(setting, 0), "exact")
		if !slices.Contains([]string{"exact", "partial", "initial"}, match) {
			im.invalid(setting, "initial or partial, or be left out")
		}
	}
	selector := processSelector(process.Args, match, im.flag(s, "full_command"))
	if len(selector.Pattern) > maxArgumentLength {
		im.invalid(process, "shorter")
		return
	}
	const unlimited = -1
	most := im.number(s, "quorum_max", 0, math.MaxInt32, unlimited)
	least := im.number(s, "quorum", 1, math.MaxInt32, 0)
	if most != unlimited && most < least {
		im.invalid(s, "a block whose quorum is at most its quorum_max")
		return
	}
	selector.Min, selector.Max = int32(least), int32(max(most, 0))
	t.check = builtinCheck(nil)
	t.process, t.findsFault = selector, most == 0
	t.fall += int(math.Ceil(im.seconds(s, 0, "terminate_delay", "delay").Seconds()))
	if t.fall > maxFall {
		im.add(report.Changed, s, "", "the delay of %d s was shortened to %d s", t.fall-1, maxFall-1)
	}
}

const notZero = `^[[:space:]]*[-+]?0*[1-9]`

func (im *importer) readFile(s *conf.Statement, t *tracker) {
	t.weight = 1
	if file := im.one(s, 1, "file"); file != nil && argument(file, 0) != "" && im.usable(file, file.Args) {
		t.check = builtinCheck([]string{"/usr/bin/env", "grep", "-Eqs", notZero, path.Join("/", file.Args[0])})
		t.findsFault = true
	}
}

// applyWeightRules applies keepalived's rules for the weighted trackers of a sync group's member and of an address owner.
func (im *importer) applyWeightRules(in *instance) {
	synced := in.sync != nil && !in.sync.keepsWeights
	if !synced && in.priority != ownerPriority {
		return
	}
	var kept []tracker
	for _, t := range in.trackers {
		switch {
		case t.weight == 0:
		case t.kind == trackInterface && synced, t.kind == trackFile && t.weight == 1:
			im.add(report.Note, t.at, "", "keepalived ignores this weight in a sync group or at priority 255, and so does the import")
			t.weight = 0
		case t.kind != trackProcess:
			im.add(report.Note, t.at, "", "keepalived ignores a weighted tracker in a sync group or at priority 255, and so does the import")
			continue
		}
		kept = append(kept, t)
	}
	in.trackers = kept
}

// trackOwnInterface adds a tracker for the instance's interface, and removes those that an IPAddress makes redundant: it
// fails with its link.
func (im *importer) trackOwnInterface(in *instance) {
	if ignore := im.one(in.at, 0, "dont_track_primary"); ignore != nil {
		im.add(report.Changed, ignore, "", "an IPAddress always fails when its own interface loses its link")
	} else if own := im.definition(in.host, trackerKey{trackInterface, in.device}, in.at); own != nil {
		in.trackers = append(in.trackers, *own)
	}
	devices := map[string]bool{}
	for _, a := range in.addresses {
		devices[a.device] = true
	}
	in.trackers = slices.DeleteFunc(in.trackers, func(t tracker) bool {
		redundant := t.kind == trackInterface && !t.reverse && devices[t.name]
		if redundant && t.weight != 0 {
			im.add(report.Changed, t.at, "check the order of preferredOwners",
				"the weight %d is not counted: an IPAddress always fails when its own interface loses its link", t.weight)
		}
		return redundant
	})
}
