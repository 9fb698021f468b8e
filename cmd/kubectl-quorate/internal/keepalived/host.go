package keepalived

import (
	"cmp"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/keepalived/conf"
	"github.com/quorate/quorate/internal/importer/report"
	"github.com/quorate/quorate/internal/importer/script"
)

// host is the configuration of one host.
type host struct {
	Host
	node   string
	config *conf.Config
	root   *conf.Statement

	scripts        script.Inspector
	scriptUser     string
	instances      []*instance
	virtualServers []*conf.Statement
	// definitions are the vrrp_script, vrrp_track_process and track_file blocks. trackers has those that were read.
	definitions map[trackerKey]*conf.Statement
	trackers    map[trackerKey]*tracker
	// own are the host's addresses, once the networks are known.
	own []netip.Addr
	// virtualDevices are the name prefixes of the interfaces that exist only while keepalived runs.
	virtualDevices []string
}

// ownerPriority belongs to the host that owns the addresses. It always preempts, and ignores weights.
const ownerPriority = 255

// block is what instances and sync groups have in common.
type block struct {
	scope
	at       *conf.Statement
	name     string
	trackers []tracker
	hooks    []hook
}

// instance is a vrrp_instance on one host.
type instance struct {
	block
	host      *host
	sync      *syncGroup
	vrid      int
	ipv6      bool
	device    string
	priority  int
	preempts  bool
	delay     time.Duration
	addresses []address
	source    netip.Addr
	peers     []netip.Addr
}

// syncGroup is a vrrp_sync_group on one host.
type syncGroup struct {
	block
	// keepsWeights is set if the weights of its instances' trackers apply.
	keepsWeights bool
}

// address is a virtual IP.
type address struct {
	at     *conf.Statement
	prefix netip.Prefix
	link
}

func (im *importer) readHost(h *host) error {
	im.read[h.root] = &im.everything
	for _, global := range im.all(h.root, "global_defs") {
		im.readMail(h, global)
		if s := im.one(global, 2, "script_user"); s != nil {
			h.scriptUser = im.account(s, s.Args)
		}
	}
	h.indexDefinitions()
	h.virtualDevices = virtualDevices(h.root)
	h.virtualServers = im.all(h.root, "virtual_server")
	syncGroups := im.readSyncGroups(h)
	names := map[string]bool{}
	for _, s := range im.all(h.root, "vrrp_instance") {
		if len(s.Args) != 1 || names[s.Args[0]] {
			return s.Errorf("each vrrp_instance needs one name of its own")
		}
		if len(h.instances) == maxInstances {
			return s.Errorf("the host has more than %d instances", maxInstances)
		}
		names[s.Args[0]] = true
		h.instances = append(h.instances, im.readInstance(h, s, syncGroups[s.Args[0]]))
	}
	for name, group := range syncGroups {
		if !names[name] {
			im.drop(&group.scope, report.Todo, group.at, "correct its list and import again", "the group lists an instance that is not defined")
		}
	}
	return nil
}

// readSyncGroups returns the sync group of each instance name.
func (im *importer) readSyncGroups(h *host) map[string]*syncGroup {
	groups := map[string]*syncGroup{}
	for _, s := range im.all(h.root, "vrrp_sync_group") {
		g := &syncGroup{block: block{at: s, name: argument(s, 0)}}
		im.read[s] = &g.scope
		g.keepsWeights = im.flag(s, "sync_group_tracking_weight")
		g.trackers, g.hooks = im.readTrackers(h, s), im.readHooks(h, s)
		members := im.items(s, "group")
		if len(members) == 0 {
			im.add(report.NotImported, s, "", "the group has no instances")
		}
		for _, item := range members {
			for _, name := range append([]string{item.Keyword}, item.Args...) {
				if first := groups[name]; first != nil && first != g {
					im.drop(&first.scope, report.Todo, item, "list it in one group, and import again", "the instance is already in another sync group")
					continue
				}
				groups[name] = g
			}
		}
	}
	return groups
}

func (im *importer) readInstance(h *host, s *conf.Statement, sync *syncGroup) *instance {
	in := &instance{block: block{at: s, name: s.Args[0]}, host: h, sync: sync}
	im.read[s] = &in.scope
	if in.vrid = im.number(s, "virtual_router_id", 1, 255, 0); in.vrid == 0 {
		im.drop(&in.scope, report.Todo, s, "correct it and import again", "the instance has no valid virtual_router_id, so keepalived does not run it")
	}
	in.device, in.priority = im.word(s, "interface"), im.number(s, "priority", 1, ownerPriority, 100)
	im.readPreemption(in)
	for _, item := range slices.Concat(im.items(s, "virtual_ipaddress"), im.items(s, "virtual_ipaddress_excluded")) {
		im.readAddress(in, item)
	}
	if source := im.one(s, 1, "unicast_src_ip", "mcast_src_ip"); source != nil {
		in.source = im.hostAddress(source, argument(source, 0))
	}
	for _, item := range im.items(s, "unicast_peer") {
		if peer := im.hostAddress(item, item.Keyword); peer.IsValid() && peer != in.source {
			in.peers = append(in.peers, peer)
		}
		if len(item.Args) > 0 {
			im.add(report.NotImported, item, "", "the words after the peer's address are not imported: Quorate does not check TTLs")
		}
	}
	in.trackers, in.hooks = im.readTrackers(h, s), im.readHooks(h, s)
	im.applyWeightRules(in)
	im.trackOwnInterface(in)
	return in
}

func (im *importer) readPreemption(in *instance) {
	state := im.word(in.at, "state")
	if !slices.Contains([]string{"", "MASTER", "BACKUP"}, state) {
		im.add(report.Note, in.at, "", "the state is neither MASTER nor BACKUP, and counts as BACKUP")
	}
	policy := im.one(in.at, 0, "preempt", "nopreempt")
	in.preempts, in.delay = policy == nil || policy.Keyword == "preempt", im.seconds(in.at, 0, "preempt_delay")
	if (state == "MASTER" || in.priority == ownerPriority) && (!in.preempts || in.delay > 0) {
		im.add(report.Note, in.at, "", "keepalived ignores nopreempt and preempt_delay with state MASTER or priority 255, and so does the import")
		in.preempts, in.delay = true, 0
	}
}

func (im *importer) hostAddress(s *conf.Statement, text string) netip.Addr {
	text, _, _ = strings.Cut(text, "/") // keepalived ignores a prefix length here
	a, err := netip.ParseAddr(text)
	if err != nil {
		im.invalid(s, "an IP address")
	}
	return a.Unmap().WithZone("")
}

var addressOption = regexp.MustCompile(`^(label|scope|brd|broadcast|peer|preferred_lft|track_group|home|-nodad|mngtmpaddr|noprefixroute|autojoin|no_track|use_vmac)$`)

func (im *importer) readAddress(in *instance, s *conf.Statement) {
	a := address{at: s, link: link{in.host, in.device}}
	var rest []string
	for words := append([]string{s.Keyword}, s.Args...); len(words) > 0; words = words[1:] {
		switch prefix, ok := parsePrefix(words[0]); {
		case ok && !a.prefix.IsValid():
			a.prefix = prefix
		case words[0] == "dev" && len(words) > 1:
			a.device, words = words[1], words[1:]
		case addressOption.MatchString(words[0]):
			im.reportAddressOption(in, s, words[0])
			if len(words) > 1 && slices.Contains([]string{"label", "scope", "brd", "broadcast", "peer", "preferred_lft", "track_group"}, words[0]) {
				words = words[1:]
			}
		default:
			rest = append(rest, words[0])
		}
	}
	if len(rest) > 0 || !a.prefix.IsValid() {
		im.invalid(s, "one IP address with its options")
	}
	if a.prefix.IsValid() {
		im.addAddress(in, a)
	}
}

func (im *importer) addAddress(in *instance, a address) {
	if len(in.addresses) == 0 && !in.ipv6 {
		in.ipv6 = a.prefix.Addr().Is6()
	}
	if !a.prefix.Addr().IsGlobalUnicast() || a.prefix.Addr().Is4In6() || a.prefix.Bits() == 0 {
		im.drop(&in.scope, report.NotImported, a.at, "give clients that use it, for example as their gateway, a global address",
			"a virtual IP must be a global unicast address with a prefix length above 0; link-local addresses are not supported")
		return
	}
	in.addresses = append(in.addresses, a)
}

func (im *importer) reportAddressOption(in *instance, s *conf.Statement, option string) {
	if option == "peer" {
		im.drop(&in.scope, report.NotImported, s, "", "an IPAddress cannot have a peer")
		return
	}
	im.add(report.NotImported, s, "", "an IPAddress has no option %s", option)
}

// parsePrefix reads an address whose prefix length defaults to that of one host.
func parsePrefix(text string) (netip.Prefix, bool) {
	if a, err := netip.ParseAddr(text); err == nil {
		return netip.PrefixFrom(a, a.BitLen()), true
	}
	prefix, err := netip.ParsePrefix(text)
	return prefix, err == nil
}

var accountName = regexp.MustCompile(`^[A-Za-z_][\w.-]{0,30}$`)

// account converts USER [GROUP] to the form of genericApplication.user. A group after a colon asks for all of the user's groups.
func (im *importer) account(s *conf.Statement, words []string) string {
	if len(words) == 2 && words[1] == ":" {
		words = words[:1]
	}
	if len(words) == 0 || len(words) > 2 || slices.ContainsFunc(words, func(w string) bool { return !accountName.MatchString(w) }) {
		im.invalid(s, "followed by at most a user name and a group name; quote a command that has arguments")
		return ""
	}
	if len(words) == 2 {
		return words[0] + ":" + words[1]
	}
	return words[0]
}

// scriptAccount is the user of a script that names the given one, or none.
func (im *importer) scriptAccount(h *host, given string) string {
	user := cmp.Or(given, h.scriptUser)
	if user == "" {
		im.add(report.Changed, nil, "if the hosts have that user, set genericApplication.user",
			"scripts without a user run as root; keepalived runs them as keepalived_script if that user exists")
	}
	return user
}
