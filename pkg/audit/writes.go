package audit

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/internal/replication"
)

// writesMissing is S11 according to the agents' reports.
func writesMissing(s *scene) []suspicion {
	var all []suspicion
	for _, g := range s.groups {
		for _, r := range replication.Promotable(g.resources) {
			set := replication.Cluster{Nodes: s.Objects.Nodes, View: s.view}.Instances(g.ResourceGroup, r, g.resources)
			for at := range set {
				switch i := &set[at]; {
				case i.Role == v1alpha1.RolePrimary && !i.InSync && set.HasNewestRecord(i):
					all = append(all, s.primaryOutOfSync(r, i))
				case i.Reason == v1alpha1.InstanceReasonDiverged && set.Primary() != nil && !leftBehindBy(set.LastForced(), i):
					all = append(all, s.diverged(r, i, set.Primary().Node))
				case i.Reason == "CopiesDiffer" || i.Reason == v1alpha1.InstanceReasonDataDamaged:
					all = append(all, s.damaged(r, i))
				}
			}
		}
	}
	return all
}

// primaryOutOfSync needs no exception for a forced promotion, which records its node as in sync first (O43).
func (s *scene) primaryOutOfSync(r *v1alpha1.Resource, i *v1alpha1.ResourceInstance) suspicion {
	return s.suspect("S11", resourceObject(r), "out of sync "+i.Node,
		fmt.Sprintf("it is promoted on %s, which the newest replication record does not list as in sync", i.Node),
		"Take the group offline, and save the data of every instance before you choose a primary",
		s.fromAPI("%s reports the role Primary, and is not in sync in record %s", i.Node, i.RecordVersion)).within(s.stopGrace())
}

// diverged is a notice, because an instance also keeps extra writes when it merely cannot prove that they were unacknowledged.
func (s *scene) diverged(r *v1alpha1.Resource, i *v1alpha1.ResourceInstance, primary string) suspicion {
	return s.suspect("S11", resourceObject(r), "diverged "+i.Node,
		fmt.Sprintf("possible data loss: %s has writes that the primary on %s lacks, and no forced promotion explains them", i.Node, primary),
		fmt.Sprintf(manual.Commands("Check the data on %s for acknowledged writes before you run `kubectl quorate reinitialize`"), i.Node),
		s.fromAPI("%s reports Diverged: %s", i.Node, i.Message)).notice()
}

// damaged is the result of an agent's comparison of the data. It is a notice, because the cause is outside Quorate.
func (s *scene) damaged(r *v1alpha1.Resource, i *v1alpha1.ResourceInstance) suspicion {
	return s.suspect("S11", resourceObject(r), "damaged "+i.Node,
		"possible data loss: a verification on "+i.Node+" has found a damaged copy",
		"Keep every copy until you know which one is intact",
		s.fromAPI("%s reports %s: %s", i.Node, i.Reason, i.Message)).notice()
}

// leftBehindBy reports whether there was a forced promotion, and the instance has not been in sync since.
func leftBehindBy(forced *v1alpha1.ForcedPromotion, i *v1alpha1.ResourceInstance) bool {
	if forced == nil || forced.Node == i.Node || i.InSync {
		return false
	}
	return i.OutOfSyncSince == nil || !forced.Time.Before(i.OutOfSyncSince)
}

// standbysNotAwaited is S11 on a host: any node of the in-sync set may be promoted, so the primary must wait for each (O41).
func standbysNotAwaited(s *scene) []suspicion {
	var all []suspicion
	for i := range s.Hosts {
		h := &s.Hosts[i]
		for at := range h.Primaries {
			p := &h.Primaries[at]
			object := h.resourceObject(p.Resource)
			if p.Error != "" {
				all = append(all, s.suspect("S11", object, "unchecked "+h.Node,
					"the synchronous standbys of the primary on "+h.Node+" cannot be checked",
					"Run the audit as root, with the agent's --state-dir and --run-dir", onHost(h, []string{p.Error})...).notice())
				continue
			}
			if p.Record.Primary != h.Node {
				continue // the record describes another server; S1 and S9 report this one
			}
			fact := fmt.Sprintf("synchronous_standby_names is '%s', and the in-sync set is %s", p.StandbyNames, strings.Join(p.Record.InSync, ", "))
			for _, node := range p.notAwaited() {
				all = append(all, s.suspect("S11", object, "not awaited "+h.Node+" "+node,
					fmt.Sprintf("the primary on %s does not wait for %s, which is recorded as in sync: a failover could lose writes", h.Node, node),
					"Remove any manual setting of synchronous_standby_names, and restart the agent on "+h.Node, onHost(h, []string{fact})...))
			}
		}
	}
	return all
}

// notAwaited returns the standbys of the in-sync set without which a commit can be acknowledged.
func (p *Primary) notAwaited() []string {
	count, names := parseStandbyNames(p.StandbyNames)
	nodes := slices.Concat(p.Record.Instances, p.Record.InSync)
	slices.Sort(nodes)
	candidates := slices.DeleteFunc(slices.Compact(nodes), func(node string) bool {
		listed := slices.Contains(names, node) || slices.Contains(names, "*")
		return node == p.Record.Primary || !listed
	})
	waitsForAll := count >= len(candidates)
	return slices.DeleteFunc(slices.Clone(p.Record.InSync), func(node string) bool {
		return node == p.Record.Primary || waitsForAll && slices.Contains(candidates, node)
	})
}

var countedNames = regexp.MustCompile(`^\s*(?:first|any)?\s*(\d+)\s*\((.*)\)\s*$`)

// parseStandbyNames returns how many standbys must confirm a commit, and the names of those that may, in lower case.
func parseStandbyNames(value string) (count int, names []string) {
	count, list := 1, strings.ToLower(value)
	if match := countedNames.FindStringSubmatch(list); match != nil {
		count, _ = strconv.Atoi(match[1]) // PostgreSQL refuses a number that is out of range
		list = match[2]
	}
	for name := range strings.SplitSeq(list, ",") {
		names = append(names, strings.Trim(name, "\" \t"))
	}
	return count, names
}

// resourceObject names a resource by the host's run state, or else by its UID.
func (h *Host) resourceObject(uid string) string {
	for i := range h.Records {
		if r := &h.Records[i]; r.UID == uid {
			return "Resource " + r.Namespace + "/" + r.Name
		}
	}
	return "Resource " + uid
}
