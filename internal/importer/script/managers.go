package script

import (
	"regexp"
	"strings"
)

// Manager describes how a script reaches a cluster manager.
type Manager struct {
	name string
	// daemons matches the names of its processes and units. They count only beside a word of processControl, because
	// scripts also name log tags and directories after them.
	daemons *regexp.Regexp
	// interfaces matches its commands and run-time files, which count by themselves.
	interfaces *regexp.Regexp
}

// clusterChanges matches the uses of Pacemaker's commands for which Quorate has no stand-in.
const clusterChanges = `[ /](pcs|crm) +(\S+ +){0,3}(resource|node|cluster|status|config\w*|property|constraint|stonith|quorum) ` +
	`|[ /](crm_(standby|ticket|shadow|simulate|verify|rule|report)|crmadmin|cibsecret|stonith_admin|corosync-\w+(tool|ctl)) ` +
	`|[ /]crm_resource .*-(-move|-ban|-clear|-cleanup|-refresh|-restart|-fail|-set-parameter|[MBUCFp])\b` +
	`|[ /]cibadmin .*-(-modify|-replace|-create|-delete|[MRCD])\b`

var pacemakerDaemons = regexp.MustCompile(`[ /](pacemaker(d|_remote|-\w+d)?|corosync)(\.service)? `)

var (
	// Keepalived is the manager for checks and notify scripts. It is also their parent process.
	Keepalived = Manager{
		name:    "keepalived",
		daemons: regexp.MustCompile(`( |bin/|init\.d/|rc\.d/|service/)keepalived?(@\S+|\.service)? `),
		interfaces: regexp.MustCompile(`\b(keepalived|vrrp)\.pid |/tmp/keepalived\.(data|stats|json) |org\.keepalived\.` +
			`|(bin|init\.d)/keepalived |^ keepalived +(-|$)|\bkill .*\$PPID\b`),
	}
	// Pacemaker is the manager for programs and ordinary resource agents.
	Pacemaker = Manager{
		name:       "Pacemaker",
		daemons:    pacemakerDaemons,
		interfaces: regexp.MustCompile(clusterChanges + `|[ /](crm_(attribute|master|failcount|node|resource|mon)|attrd_updater|cibadmin) `),
	}
	// PacemakerWithStandIns is the manager for promotable agents, whose queries and attributes Quorate handles.
	PacemakerWithStandIns = Manager{name: "Pacemaker", daemons: pacemakerDaemons, interfaces: regexp.MustCompile(clusterChanges)}
)

// processControl matches the words that start, stop or find a process. A loop or an assignment may pass the name on.
var processControl = regexp.MustCompile(`(?i)[ /_](\w+ctl|(rc-)?service|sv|monit|p?kill\w*|pidof\w*|[pe]?grep|ps|awk|docker|podman` +
	`|stop|(re)?start|reload|status)[ _-]|^ for |^ \S+ *= +\S+ *$`)

// punctuation reduces ["pkill", "name"] and grep [n]ame to plain words.
var punctuation = strings.NewReplacer("[", "", "]", "", `"`, " ", "'", " ", "`", " ", ",", " ", "(", " ", ")", " ",
	";", " ", "|", " ", "&", " ", ">", " ", "\t", " ", "^", " ", "*", " ", "$'", " ", `$"`, " ", `\`, " ")

func (m Manager) usedBy(command string) bool {
	words := " " + punctuation.Replace(command) + " "
	return m.interfaces.MatchString(words) || m.daemons.MatchString(words) && processControl.MatchString(words)
}
