package status

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	utilversion "k8s.io/apimachinery/pkg/util/version"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/version"
)

// wayBack is how long an upgrade has been finished before the functional level rises: until then the version before can be installed again.
const wayBack = 24 * time.Hour

// program is an agent, by the name of its node, or the leading manager.
type program struct {
	name string
	version.Build
}

// Upgrade says in a cluster's status whether all agents and the leading manager are of one version, and at which functional level they work
// together. It returns when that level is to be looked at again; 0 for not before something changes. While nobody reports, all stays as it is.
func Upgrade(st *v1alpha1.ClusterStatus, o *snapshot.Objects, manager version.Build, now time.Time) time.Duration {
	all := programs(o, manager)
	if all == nil {
		return 0
	}
	reason, message := unlike(all)
	alike := "all agents and the manager have version " + manager.Version
	rises := alikeSince(st, manager.Version, now).Add(wayBack)
	st.UpgradedVersion = ""
	st.FunctionalLevel = levelOf(st.FunctionalLevel, all, reason == "" && !now.Before(rises))
	for _, p := range all {
		if !p.Works(st.FunctionalLevel) {
			reason, message = v1alpha1.ClusterReasonIncompatibleVersions, p.name+": "+incompatibility(p.Build, st.FunctionalLevel)
			break
		}
	}
	set := conditionSet{list: &st.Conditions, generation: o.Cluster.Generation, now: now}
	if reason != "" {
		set.set(v1alpha1.ClusterConditionUpgraded, metav1.ConditionFalse, reason, message)
		return 0
	}
	st.UpgradedVersion = manager.Version
	next := levelOf(st.FunctionalLevel, all, true)
	if next == st.FunctionalLevel {
		set.set(v1alpha1.ClusterConditionUpgraded, metav1.ConditionTrue, v1alpha1.ClusterReasonUpgraded, alike)
		return 0
	}
	set.set(v1alpha1.ClusterConditionUpgraded, metav1.ConditionTrue, v1alpha1.ClusterReasonUpgraded, fmt.Sprintf(
		"%s; functional level %d takes effect at %s: until then you can roll back to the previous version", alike, next, rises.UTC().Format(time.RFC3339)))
	return rises.Sub(now)
}

// alikeSince is since when all programs have been alike in this way; now if that is new. Where all were replaced between two looks, the condition was true for
// another version.
func alikeSince(st *v1alpha1.ClusterStatus, release string, now time.Time) time.Time {
	c := meta.FindStatusCondition(st.Conditions, v1alpha1.ClusterConditionUpgraded)
	if c == nil || c.Status != metav1.ConditionTrue {
		return now
	}
	if cmp.Or(st.UpgradedVersion, problem.UpgradedVersion(c.Message)) == release {
		return c.LastTransitionTime.Time
	}
	meta.RemoveStatusCondition(&st.Conditions, v1alpha1.ClusterConditionUpgraded)
	return now
}

// programs are the manager and all agents that have ever reported; nil while a member of the quorate view has not, or there is none.
func programs(o *snapshot.Objects, manager version.Build) []program {
	view := o.View()
	if view == nil {
		return nil
	}
	var all []program
	for _, n := range o.Nodes {
		switch {
		case n.Status.Agent != nil:
			all = append(all, program{n.Name, snapshot.BuildOf(n.Status.Agent)})
		case view.Has(model.NodeID(n.Status.ID)):
			return nil
		}
	}
	slices.SortFunc(all, func(a, b program) int { return cmp.Compare(a.name, b.name) })
	return append(all, program{"the manager", manager})
}

// levelOf is the functional level of a cluster from now on: the highest at which all of them can work. It never falls. It rises when there is no
// way back that anybody would want (settled), or when somebody cannot work at the present level.
func levelOf(level int32, all []program, settled bool) int32 {
	lowest, highest := int32(0), int32(math.MaxInt32)
	for _, p := range all {
		lowest, highest = max(lowest, p.Lowest), min(highest, p.Highest)
	}
	if highest > level && highest >= lowest && (settled || level < lowest) {
		return highest
	}
	return level
}

// unlike says which of them are older than the newest; nothing when all are of one version. Builds that are no releases have no order.
func unlike(all []program) (reason, message string) {
	if !slices.ContainsFunc(all, func(p program) bool { return p.Version != all[0].Version }) {
		return "", ""
	}
	newest, ordered := all[0], true
	for _, p := range all {
		one, err := utilversion.ParseSemantic(p.Version)
		other, otherErr := utilversion.ParseSemantic(newest.Version)
		if err != nil || otherErr != nil {
			ordered = false
		} else if other.LessThan(one) {
			newest = p
		}
	}
	var list []string
	for _, p := range all {
		if !ordered || p.Version != newest.Version {
			list = append(list, fmt.Sprintf("%s (%s)", p.name, p.Version))
		}
	}
	if ordered {
		return v1alpha1.ClusterReasonMixedVersions, fmt.Sprintf("older than version %s: %s; upgrade them", newest.Version, strings.Join(list, ", "))
	}
	return v1alpha1.ClusterReasonMixedVersions, fmt.Sprintf("the versions differ: %s; upgrade the older ones", strings.Join(list, ", "))
}

// incompatibility says why a program cannot work at the functional level of its cluster, and what to do.
func incompatibility(b version.Build, level int32) string {
	if level > b.Highest {
		return fmt.Sprintf("version %s is too old for the cluster's functional level: it supports at most %d, and the cluster is at %d; upgrade it", b.Version, b.Highest, level)
	}
	return fmt.Sprintf("version %s is too new for the cluster's functional level: it needs at least %d, and the cluster is at %d; upgrade "+
		"all other components first, one minor version at a time", b.Version, b.Lowest, level)
}
