package postgresql

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec/pgconf"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// Names in the run directory.
const (
	settingsFile = "postgresql.conf"
	accessFile   = "pg_hba.conf"
	identFile    = "pg_ident.conf"
	passwordFile = "pgpass"
	socketDir    = "socket"
)

// slotPrefix begins the names of the replication slots that Quorate creates and drops.
const slotPrefix = "quorate_"

// defaultSettings come before the spec's parameters, which override them.
const defaultSettings = `listen_addresses = '*'
shared_buffers = 128MB
default_text_search_config = 'pg_catalog.english'
log_line_prefix = '%m [%p] %q%u@%d '
wal_keep_size = 512MB
max_slot_wal_keep_size = 4GB
`

// fixedSettings come after them.
//
// After a backend has crashed, the server exits instead of recovering by itself. That recovery would stop at damaged WAL, and write
// new WAL in its place on the same timeline, without a comparison with the other copies.
const fixedSettings = `restart_after_crash = off
wal_log_hints = on
wal_receiver_status_interval = 1s
wal_receiver_timeout = 5s
wal_retrieve_retry_interval = 100ms
`

// notPromoted makes commits wait for ever, in case somebody else promotes a standby. It also keeps synchronous replication switched on
// in shared memory, so that there is no gap after Promote.
const notPromoted = `"not promoted by Quorate"`

// identMap lets the agent log in as the superuser, and everybody else under their own name.
const identMap = "quorate root postgres\nquorate /^(.*)$ \\1\n"

// standbyLimits are the parameters that a hot standby must not have lower than the server that wrote its WAL, with their defaults and
// their labels in the output of pg_controldata.
var standbyLimits = []struct {
	name, label string
	usual       int
}{
	{"max_connections", "max_connections setting", 100},
	{"max_worker_processes", "max_worker_processes setting", 8},
	{"max_wal_senders", "max_wal_senders setting", 10},
	{"max_prepared_transactions", "max_prepared_xacts setting", 0},
	{"max_locks_per_transaction", "max_locks_per_xact setting", 64},
}

// raisedLimits returns the limits that the data needs above those of the parameters.
func raisedLimits(parameters []v1alpha1.NameValue, control controlData) map[string]int {
	raised := map[string]int{}
	for _, limit := range standbyLimits {
		wanted := limit.usual
		for _, p := range parameters {
			if n, err := strconv.Atoi(p.Value); err == nil && strings.EqualFold(p.Name, limit.name) {
				wanted = n
			}
		}
		if needed := control.number(limit.label); needed > wanted {
			raised[limit.name] = needed
		}
	}
	return raised
}

// configFiles are the contents of the run state, and of the files that follow from it.
type configFiles struct{ state, settings, access, password, keyPair, ca string }

// parameter returns the value of a parameter, or "".
func parameter(parameters []v1alpha1.NameValue, name string) (value string) {
	for _, p := range parameters {
		if strings.EqualFold(p.Name, name) {
			value = p.Value
		}
	}
	return value
}

// isOn reads a Boolean value, which PostgreSQL lets users abbreviate.
func isOn(value string) bool {
	return slices.Contains([]string{"on", "1", "t", "tr", "tru", "true", "y", "ye", "yes"}, strings.ToLower(value))
}

// ownSettings returns the spec's parameters, and the settings that follow from them and from TLS.
func (s *server) ownSettings() string {
	tls := s.currentAccess().TLS
	parameters := slices.DeleteFunc(slices.Clone(s.state.Parameters), func(p v1alpha1.NameValue) bool { return tls.enabled() && isTLSParameter(p.Name) })
	return parameterLines(parameters) + tls.settings(s.runPath("")) + s.slotSettings()
}

func parameterLines(parameters []v1alpha1.NameValue) string {
	var b strings.Builder
	for _, p := range parameters {
		b.WriteString(pgconf.Line(strings.ToLower(p.Name), p.Value))
	}
	return b.String()
}

func (i *instance) renderSettings() string {
	text := "# Written by Quorate. Edit the Resource instead.\n" + defaultSettings + i.ownSettings() + fixedSettings + i.archiveSettings() +
		pgconf.Line("port", strconv.Itoa(int(i.spec.Port))) + pgconf.Line("hot_standby", strconv.FormatBool(!i.state.NoHotStandby || i.state.LogicalSlots))
	for _, name := range slices.Sorted(maps.Keys(i.state.Raised)) {
		text += pgconf.Line(name, strconv.Itoa(i.state.Raised[name]))
	}
	if i.state.Promoted {
		// Queries on the standby must not delay the replay that precedes the promotion.
		text += "max_standby_archive_delay = 0\nmax_standby_streaming_delay = 0\n"
		if !enforced(ruleSynchronous) {
			return text
		}
		return text + pgconf.Line("synchronous_standby_names", i.state.Names.String())
	}
	text += pgconf.Line("synchronous_standby_names", notPromoted)
	if i.state.Upstream.Node != "" {
		info := i.connInfo(i.state.Upstream)
		if i.syncsSlots() {
			info += " dbname=postgres"
		}
		// The timeouts end a dead connection on both sides, which frees the slot for the next one.
		text += pgconf.Line("primary_slot_name", slotName(i.inst.NodeName)) + pgconf.Line("primary_conninfo",
			info+" application_name="+i.inst.NodeName+" tcp_user_timeout=3000 options='-c wal_sender_timeout=5s'")
	}
	return text
}

// renderAccess admits standbys only while the server is a primary with a password of its own.
func (i *instance) renderAccess() string {
	text := "local all,replication all peer map=quorate\n"
	current := i.currentAccess()
	if current.TLS.enabled() {
		text += "hostnossl all,replication all all reject\n"
	}
	if i.state.Password != "" {
		for _, address := range addressesOf(i.others()) {
			text += fmt.Sprintf("host replication,postgres %s %s scram-sha-256\n", pgconf.ReplicationUser, netip.PrefixFrom(address, address.BitLen()))
		}
	}
	text += "host all,replication " + pgconf.ReplicationUser + " all reject\n"
	// A database that is being created must have no clients. It has no passwords yet, but a rule may need none.
	creating := i.goal.Create && current.Rules != ""
	rebuilding := i.state.NoHotStandby && i.state.Password == "" && i.hasSavedUnlogged()
	if current.Outdated || creating || rebuilding {
		return text
	}
	return text + current.Rules + current.Clients
}

func addressesOf(peers []resourcetype.Peer) []netip.Addr {
	var all []netip.Addr
	for _, p := range peers {
		all = slices.AppendSeq(append(all, p.Address), maps.Values(p.Addresses))
	}
	slices.SortFunc(all, netip.Addr.Compare)
	return slices.DeleteFunc(slices.Compact(all), func(a netip.Addr) bool { return !a.IsValid() })
}

// connInfo names a password file, because the server logs its connection string when that changes.
func (s *server) connInfo(u upstream) string {
	return fmt.Sprintf("%s port=%d user=%s passfile=%s connect_timeout=5 keepalives_idle=5 keepalives_interval=2 keepalives_count=5",
		s.hostInfo(u), u.Port, pgconf.ReplicationUser, connValue(s.runPath(passwordFile)))
}

// connValue quotes a value of a connection string.
func connValue(text string) string {
	return "'" + strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace(text) + "'"
}

func passwordLine(u upstream) string {
	return "*:*:*:" + pgconf.ReplicationUser + ":" + u.Password + "\n"
}

// slotName returns the name of a node's replication slot, which may have 63 bytes.
func slotName(node string) string {
	name := slotPrefix + strings.ReplaceAll(node, "-", "_")
	if len(name) > 63 {
		sum := sha256.Sum256([]byte(node))
		name = fmt.Sprintf("%s%x", name[:47], sum[:8])
	}
	return name
}
