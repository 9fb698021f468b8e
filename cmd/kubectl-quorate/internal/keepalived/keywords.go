package keepalived

import (
	"regexp"
	"strings"

	"github.com/quorate/quorate/internal/importer/report"
	"github.com/quorate/quorate/internal/manual"
)

// verdict is the report on a keyword that is not carried over.
type verdict struct {
	keywords *regexp.Regexp
	severity report.Severity
	// blocks keeps the groups that need the enclosing block Offline.
	blocks   bool
	what, do string
}

// anyOf matches whole keywords. * stands for any text.
func anyOf(list string) *regexp.Regexp {
	return regexp.MustCompile("^(" + strings.ReplaceAll(strings.Join(strings.Fields(list), "|"), "*", ".*") + ")$")
}

// verdicts are tried in order.
var verdicts = []verdict{
	{anyOf("authentication auth_hmac"), report.Note, false, "VRRP's password is not copied: the heartbeat key authenticates the nodes", ""},
	{
		anyOf("advert_int down_timer_adverts vrrp_down_timer_adverts"), report.Changed, false,
		"Quorate declares a node failed after 1 s without heartbeats", "set Cluster.spec.heartbeat for another time",
	},
	{
		anyOf("garp_* vrrp_garp_* vrrp_gna_interval vrrp_min_garp *vmac_garp_intvl"), report.Changed, false,
		"Quorate announces an address at once, and after 0.1, 1, 3 and 10 s", "",
	},
	{
		anyOf("use_vmac use_vmac_addr use_ipvlan"), report.Changed, false,
		"the address is added to the host's own interface, so its MAC address changes with each failover", "correct firewall rules that name the virtual interface",
	},
	{anyOf("no_accept vrrp_strict strict_mode"), report.Changed, false, "the owner accepts packets for its virtual IPs", "add firewall rules if it must not"},
	{
		anyOf("virtual_routes virtual_rules"), report.NotImported, true,
		"routes and rules do not follow a group", "set ipAddress.sourceRoutes, or add a GenericApplication that installs them",
	},
	{
		anyOf("static_ipaddress static_routes static_rules"), report.NotImported, true,
		"keepalived removes these when it stops, and Quorate does not add them", "move them to the host's network configuration",
	},
	{anyOf("net_namespace net_namespace_ipvs vrf"), report.NotImported, true, "Quorate adds addresses in the host's own network namespace, and selects no VRF", ""},
	{anyOf("track_bfd bfd_instance"), report.NotImported, true, "Quorate has no BFD", "list the routers in the network's gateways, to detect an isolated host"},
	{
		anyOf("startup_script shutdown_script *notify_fifo *notify_fifo_script notify_master_rx_lower_pri notify_up notify_down quorum_up quorum_down"),
		report.NotImported, true, "Quorate does not run this hook", "move its work to a resource of the group, or to a systemd unit",
	},
	{anyOf("notify_deleted *notify_priority_changes"), report.NotImported, false, "Quorate has no such event", ""},
	{
		anyOf("smtp_* notification_email* no_email_faults no_checker_emails"), report.Note, false,
		"mail is set for the whole cluster; the server and addresses are imported if smtp_alert is on", "",
	},
	{
		anyOf("enable_snmp* enable_traps snmp_* enable_dbus dbus_*"), report.NotImported, false,
		"Quorate has no SNMP or D-Bus interface", "send traps with a program (" + manual.URL + "how-to/notifications.md)",
	},
	{anyOf("enable_script_security"), report.Changed, false, "Quorate does not check who can modify a script", "let only root modify the scripts"},
	{anyOf("init_file"), report.NotImported, false, "Quorate does not write the file; a missing file counts as 0", "create the file at boot if it needs another value"},
	{anyOf("fork_delay"), report.NotImported, false, "a new process counts at once", ""},
	{anyOf("vrrp_script vrrp_track_process track_file vrrp_track_file"), report.Note, false, "nothing that was imported tracks this", ""},
	{
		anyOf("virtual_server virtual_server_group SSL lvs_* nftables_ipvs*"), report.NotImported, false,
		"Quorate does not configure IPVS", "keep keepalived for the virtual_server blocks that were not imported",
	},
	{
		anyOf("lb_algo lb_kind ops hashed flag-* sh-* mh-*"), report.Changed, false,
		"a NetworkLoadBalancer has no director: each member receives all packets, and a hash of the client selects one", "",
	},
	{anyOf("alpha omega ha_suspend ip_family warmup inhibit_on_failure"), report.Note, false, "a member serves only while its checks pass", ""},
	{
		anyOf(`version vrrp_version native_ipv6 mcast_dst_ip vrrp_mcast_group* unicast_ttl unicast_fault_no_peer *check_unicast_src old_unicast_checksum
			v3_checksum_as_v2 *skip_check_adv_addr *lower_prio_no_advert *higher_prio_send_advert *owner_ignore_adverts *timer_expired* kernel_rx_buf_size
			vmac_* accept promote_secondaries no_virtual_ipaddress track_src_ip linkbeat_* interface_up_down_delays global_tracking track_group`),
		report.Note, false, "this tunes VRRP, which Quorate replaces with its own heartbeats", "",
	},
	{
		anyOf("router_id debug instance use_pid_dir child_wait_time namespace_with_ipsets *_script_timeout"), report.Note, false,
		"this configures the keepalived process itself", "",
	},
}

// verdictOn judges a keyword in a block. An unknown keyword may be one of a later keepalived, so it blocks its scope.
func verdictOn(parent, keyword string) verdict {
	for _, v := range verdicts {
		if v.keywords.MatchString(keyword) {
			return v
		}
	}
	if parent == "global_defs" {
		return verdict{severity: report.NotImported, what: "this global setting has no equivalent"}
	}
	return verdict{
		severity: report.NotImported, blocks: true,
		what: "this keyword has no equivalent, or is not valid in this place", do: "check it with keepalived --config-test",
	}
}
