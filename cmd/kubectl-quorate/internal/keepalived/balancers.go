package keepalived

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/keepalived/conf"
	"github.com/quorate/quorate/internal/importer/report"
	"github.com/quorate/quorate/internal/manual"
)

// Limits of a NetworkLoadBalancer.
const (
	maxPortRules = 64
	maxMembers   = 32
	maxWeight    = 100
)

// balancer holds the virtual_server blocks of all hosts for one address.
type balancer struct {
	scope
	servers map[*host][]*conf.Statement
}

// balancers sorts the virtual servers by address. Each counts as unread until makeBalancer converts or drops it.
func (im *importer) balancers(groups []*group) map[netip.Addr]*balancer {
	virtual := map[netip.Addr]bool{}
	for _, g := range groups {
		for _, r := range g.routers {
			for _, in := range r.instances {
				for _, a := range in.addresses {
					virtual[a.prefix.Addr()] = true
				}
			}
		}
	}
	found := map[netip.Addr]*balancer{}
	for _, h := range im.hosts {
		for _, s := range h.virtualServers {
			delete(im.read, s)
			a, err := netip.ParseAddr(argument(s, 0))
			if err != nil || !virtual[a] {
				// A firewall mark or a group may stand for any address.
				im.dropVirtualServer(s, err != nil, &im.everything)
				continue
			}
			if found[a] == nil {
				found[a] = &balancer{servers: map[*host][]*conf.Statement{}}
			}
			found[a].servers[h] = append(found[a].servers[h], s)
		}
	}
	return found
}

// dropVirtualServer reports a virtual server with its whole block.
func (im *importer) dropVirtualServer(s *conf.Statement, blocks bool, in *scope) {
	if !blocks {
		in = &scope{}
	}
	im.skip(s, in)
	im.drop(in, report.NotImported, s, "keep keepalived for the virtual_server blocks alone, or add a proxy to the group",
		"Quorate does not forward traffic: it balances a port of an imported virtual IP only among its own nodes")
}

// realServers returns the host of each real server, or nil unless all are distinct imported hosts that use the virtual server's port.
func (im *importer) realServers(s *conf.Statement) map[*host]*conf.Statement {
	servers := map[*host]*conf.Statement{}
	for _, server := range s.Block {
		if server.Keyword != "real_server" {
			continue
		}
		a, _ := netip.ParseAddr(argument(server, 0)) // no host has the zero address
		i := slices.IndexFunc(im.hosts, func(h *host) bool { return slices.Contains(h.own, a) })
		if i < 0 || servers[im.hosts[i]] != nil || cmp.Or(argument(server, 1), argument(s, 1)) != argument(s, 1) {
			return nil
		}
		servers[im.hosts[i]] = server
	}
	return servers
}

// members returns the hosts that serve every port of a balancer, or nil if the balancer has no equivalent.
func (im *importer) members(servers []*conf.Statement) []*host {
	var members []*host
	ports := map[string]bool{}
	for i, s := range servers {
		backends := im.realServers(s)
		hosts := slices.DeleteFunc(slices.Clone(im.hosts), func(h *host) bool { return backends[h] == nil })
		protocol := protocolOf(s)
		port, err := strconv.ParseUint(argument(s, 1), 10, 16)
		key := fmt.Sprint(protocol, port)
		if err != nil || port == 0 || protocol != "TCP" && protocol != "UDP" || ports[key] || i > 0 && !slices.Equal(hosts, members) {
			return nil
		}
		members, ports[key] = hosts, true
	}
	if len(servers) > maxPortRules || len(members) > maxMembers {
		return nil
	}
	return members
}

func protocolOf(s *conf.Statement) string {
	protocol := "TCP"
	for _, setting := range s.Block {
		if setting.Keyword == "protocol" {
			protocol = strings.ToUpper(argument(setting, 0))
		}
	}
	return protocol
}

// makeBalancer converts the virtual servers of an address to a LoadBalanced group, if they have an equivalent.
func (im *importer) makeBalancer(b *balancer, from *group, a address, network string, hasScripts bool) bool {
	servers := b.servers[from.owners[0]]
	members := im.members(servers)
	for _, h := range im.hosts {
		for _, s := range b.servers[h] {
			if len(members) == 0 {
				im.dropVirtualServer(s, true, &from.scope)
			} else if h != from.owners[0] {
				im.skip(s, &b.scope)
			}
		}
		if others := b.servers[h]; len(members) > 0 && len(others) > 0 && !slices.EqualFunc(others, servers, sameText) {
			im.drop(&b.scope, report.Todo, others[0], "make the hosts agree and import again", "the virtual servers differ from those of host %s, which were imported", from.owners[0].Name)
		}
	}
	if len(members) == 0 {
		return false
	}
	if b.needs = append(b.needs, &from.scope); hasScripts {
		im.drop(&b.scope, report.Todo, a.at, "add what the balancer needs to its group", "the trackers and notify scripts of the instance do not apply to the balancer that has this address")
	}
	im.add(report.Changed, servers[0], "remove the address from the hosts' loopback interfaces, and read "+manual.URL+"resources/balancer.md",
		"the address became a NetworkLoadBalancer that all real servers share; the services must listen on 0.0.0.0 or ::")
	spec := &v1alpha1.NetworkLoadBalancer{Network: network, ClusterIP: a.prefix.String()}
	id := "balancer-" + a.prefix.Addr().String()
	var checks []draft
	for _, s := range servers {
		im.read[s] = &b.scope
		rule := im.portRule(s, members)
		spec.PortRules, checks = append(spec.PortRules, rule), append(checks, im.serverChecks(s, members, id+"-"+rule.Name)...)
	}
	g := im.newGroup(id, &b.scope, members)
	g.group.Spec.Mode = v1alpha1.GroupModeLoadBalanced
	g.parallel(g.serial(nil, checks...), draft{id, v1alpha1.ResourceSpec{
		Type: v1alpha1.TypeNetworkLoadBalancer, ResourceParameters: v1alpha1.ResourceParameters{NetworkLoadBalancer: spec},
	}})
	return true
}

func sameText(a, b *conf.Statement) bool {
	return a.Keyword == b.Keyword && slices.Equal(a.Args, b.Args) && slices.EqualFunc(a.Block, b.Block, sameText)
}

func (im *importer) portRule(s *conf.Statement, members []*host) v1alpha1.PortRule {
	port, _ := strconv.ParseUint(argument(s, 1), 10, 16) // members has checked it
	protocol := cmp.Or(strings.ToUpper(im.word(s, "protocol")), "TCP")
	rule := v1alpha1.PortRule{
		Name: fmt.Sprintf("%s-%d", strings.ToLower(protocol), port), StartPort: int32(port), Protocol: v1alpha1.Protocol(protocol), Affinity: v1alpha1.AffinityNone,
	}
	if timeout := im.seconds(s, 0, "persistence_timeout"); timeout > 0 {
		rule.Affinity, rule.AffinityTimeout = v1alpha1.AffinitySingle, duration(timeout)
	}
	im.all(s, "real_server")
	backends, fallback := im.realServers(s), im.number(s, "weight", 0, 1<<31-1, 1)
	weights, heaviest := make([]int, len(members)), maxWeight
	for i, h := range members {
		weights[i] = im.number(backends[h], "weight", 0, 1<<31-1, fallback)
		heaviest = max(heaviest, weights[i])
	}
	if heaviest > maxWeight {
		im.add(report.Changed, s, "", "the weights were scaled to at most %d", maxWeight)
	}
	for i, h := range members {
		rule.Members = append(rule.Members, v1alpha1.RuleMember{Node: h.node, Weight: new(int32((weights[i]*maxWeight + heaviest - 1) / heaviest))})
	}
	return rule
}

// serverChecks converts the health checks of the real servers. Each member runs those of the first one against itself.
func (im *importer) serverChecks(s *conf.Statement, members []*host, id string) []draft {
	base := check{interval: im.interval(s, time.Minute, "delay_loop"), timeout: im.seconds(s, 5*time.Second, "connect_timeout")}
	backends := im.realServers(s)
	var drafts []draft
	var first map[string]bool
	for _, h := range members {
		identities := map[string]bool{}
		for _, checker := range im.all(backends[h], "TCP_CHECK", "HTTP_GET") {
			c := im.readChecker(checker, base, argument(s, 1))
			identities[(&tracker{check: c}).identity()] = true
			if first == nil && c.argv != nil {
				drafts = append(drafts, c.resource(id+"-check", requiredRetry, v1alpha1.RestartThenFailover))
				im.add(report.Changed, checker, "", "each member checks its own service at localhost, retries every delay_loop, and leaves the balancer for all ports if that fails")
			}
		}
		if first == nil {
			first = identities
		} else if !maps.Equal(first, identities) {
			im.drop(im.read[s], report.Todo, backends[h], "give all real servers the same checks, and import again", "only the checks of host %s were imported", members[0].Name)
		}
	}
	return drafts
}

// httpProgram expects a status code that matches a pattern.
const httpProgram = `case $(curl -gs -o /dev/null -w '%{http_code}' "$1") in $2) ;; *) exit 1 ;; esac`

var urlPath = regexp.MustCompile(`^/\S{0,900}$`)

func (im *importer) readChecker(s *conf.Statement, c check, port string) check {
	if n := im.number(s, "connect_port", 1, 65535, 0); n > 0 {
		port = strconv.Itoa(n)
	}
	c.timeout = im.seconds(s, c.timeout, "connect_timeout")
	c.fall = 2
	if retry := im.one(s, 1, "retry", "nb_get_retry"); retry != nil {
		c.fall = 1 + im.number(s, retry.Keyword, 0, 1000, 1)
	}
	if pause := im.one(s, 1, "delay_before_retry"); pause != nil {
		im.add(report.Changed, pause, "", "a failed check is retried after delay_loop")
	}
	if s.Keyword == "TCP_CHECK" {
		c.argv = []string{"/bin/bash", "-c", `: <"$1"`, "open", "/dev/tcp/localhost/" + port}
		return c
	}
	urls := im.all(s, "url")
	if len(urls) != 1 {
		im.skip(s, im.read[s])
		im.drop(im.read[s], report.NotImported, s, "write the check by hand", "only a check with exactly one url is imported")
		return c
	}
	at, path, status := urls[0], "/", "2??"
	if setting := im.one(urls[0], 1, "path"); setting != nil {
		at, path = setting, argument(setting, 0)
	}
	if n := im.number(urls[0], "status_code", 100, 999, 0); n > 0 {
		status = strconv.Itoa(n)
	}
	if !urlPath.MatchString(path) {
		im.invalid(at, "a path that begins with /")
	} else if im.usable(at, []string{path}) {
		c.argv = []string{"/bin/sh", "-c", httpProgram, "http", "http://localhost:" + port + path, status}
	}
	return c
}
