package keepalived

import (
	"slices"
	"strconv"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/keepalived/conf"
	"github.com/quorate/quorate/internal/importer/report"
)

// hook is a notify script.
type hook struct {
	at   *conf.Statement
	argv []string
	user string
}

func (h hook) sameCommand(other hook) bool {
	return slices.Equal(h.argv, other.argv) && h.user == other.user
}

func (h hook) equal(other hook) bool { return h.at.Keyword == other.at.Keyword && h.sameCommand(other) }

// readHooks returns the notify scripts that have an equivalent, in the order in which keepalived runs them.
func (im *importer) readHooks(h *host, parent *conf.Statement) []hook {
	var hooks []hook
	var backup hook
	for _, keyword := range []string{"notify_master", "notify_backup", "notify", "notify_fault", "notify_stop"} {
		s := im.one(parent, anyNumber, keyword)
		if s == nil {
			continue
		}
		found, ok := im.readHook(h, s)
		switch {
		case !ok:
		case keyword != "notify_fault" && keyword != "notify_stop":
			if hooks = append(hooks, found); keyword == "notify_backup" {
				backup = found
			}
		case found.sameCommand(backup):
			im.add(report.Note, s, "", "this is the command of notify_backup, which runs whenever the group stops")
		default:
			im.drop(im.read[s], report.NotImported, s, "move its work into the script of notify_backup",
				"a resource is not told why it stops: only notify_backup runs")
		}
	}
	return hooks
}

func (im *importer) readHook(h *host, s *conf.Statement) (hook, bool) {
	argv, rest := im.command(s)
	if argv == nil {
		return hook{}, false
	}
	im.inspect(h, s, argv, "remove that command and import again; to cause a failover, let a tracked script exit with 1")

	user := ""
	if len(rest) > 0 {
		if user = im.account(s, rest); user == "" {
			return hook{}, false
		}
	}
	return hook{at: s, argv: argv, user: im.scriptAccount(h, user)}, true
}

// hookResources returns the resources that run a block's scripts when the group starts, and when it stops.
func (im *importer) hookResources(b *block, priority int) (onStart, onStop []draft) {
	kind := "INSTANCE"
	if b.at.Keyword == "vrrp_sync_group" {
		kind, priority = "GROUP", 0
	}
	for _, h := range b.hooks {
		command := func(state string) []string {
			if h.at.Keyword != "notify" {
				return h.argv
			}
			return slices.Concat(h.argv, []string{kind, b.name, state, strconv.Itoa(priority)})
		}
		if h.at.Keyword == "notify" && !im.usable(h.at, []string{b.name}) {
			continue
		}
		if h.at.Keyword != "notify_backup" {
			app := &v1alpha1.GenericApplication{Command: idle(), User: h.user, PostStart: command("MASTER")}
			onStart = append(onStart, application(b.name+"-on-start", app))
			im.add(report.Changed, h.at, "make a service that the script starts a GenericService of the group",
				"the script runs after the addresses are added, and processes that it leaves behind are killed when the group stops")
		}
		if h.at.Keyword != "notify_master" {
			app := &v1alpha1.GenericApplication{Command: idle(), User: h.user, PreStop: command("BACKUP")}
			onStop = append(onStop, application(b.name+"-on-stop", app))
			im.add(report.Changed, h.at, "do not rely on it to prevent split brain: make what it stops a resource of the group",
				"the script runs for BACKUP only when the group stops gracefully, for at most 10 s; not at boot, and not after a loss of quorum")
		}
		if h.at.Keyword == "notify" {
			im.add(report.Changed, h.at, "", "the script gets BACKUP in place of FAULT and STOP, and the priority %d on every host", priority)
		}
	}
	return onStart, onStop
}
