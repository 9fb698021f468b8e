package promotion

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/backup"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/promotion/roles"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/validation"
)

// desired is what the API says about this node's instance. The run directory has a copy while the instance may run, so that a
// restarted agent can look after it without the API server, and can stop it after the Resource was deleted.
type desired struct {
	Resource resourcetype.Identity `json:"resource"`
	Group    resourcetype.Identity `json:"group"`
	Type     string                `json:"type"`
	Spec     json.RawMessage       `json:"spec"`
	Timing   lifecycle.Timing      `json:"timing"`
	Config   roles.Config          `json:"config"`
	// Discard is the data that an operator lets this node discard.
	Discard string `json:"discard,omitempty"`
	// Restore is the restore that an operator wants this node to prepare.
	Restore string `json:"restore,omitempty"`
}

// inventory is what the API cache says about the promotable resources.
type inventory struct {
	// desired has those of this cluster, by identity. The value is nil for one whose spec is not accepted: its instance goes on as it is.
	desired map[string]*desired
	// ungrouped are the identities of those whose group does not exist.
	ungrouped map[string]bool
	// groups are the groups that either kind names.
	groups map[kube.Key]bool
}

func readInventory(w *apicache.Reader, cluster, self string) (*inventory, error) {
	all, err := w.AllResources()
	if err != nil {
		return nil, err
	}
	found := &inventory{desired: map[string]*desired{}, ungrouped: map[string]bool{}, groups: map[kube.Key]bool{}}
	for _, r := range all {
		if !r.Spec.Promotable() {
			continue
		}
		g, err := w.Group(groupKeyOf(r))
		switch {
		case g == nil:
			found.ungrouped[r.Identity()] = true
		case g.Spec.ClusterName == cluster:
			found.desired[r.Identity()], err = desiredOf(w, snapshot.InEffect(r), g, self)
		default:
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("reading the group of %s/%s: %w", r.Namespace, r.Name, err)
		}
		found.groups[groupKeyOf(r)] = true
	}
	return found, nil
}

func groupKeyOf(r *v1alpha1.Resource) kube.Key {
	return kube.Key{Namespace: r.Namespace, Name: r.Spec.GroupName}
}

// deleted reports whether the API server confirms that the resource or its group is gone. A cache may lack either by mistake (O11).
func (d *desired) deleted(ctx context.Context, w *apicache.Reader) bool {
	r, err := w.FreshResource(ctx, kube.Key{Namespace: d.Resource.Namespace, Name: d.Resource.Name})
	if err != nil || r == nil || r.Identity() != d.Resource.UID {
		return err == nil
	}
	gone, err := w.GroupDeleted(ctx, kube.Key{Namespace: d.Group.Namespace, Name: d.Group.Name}, d.Group.UID)
	return err == nil && gone
}

// desiredOf returns nil if the resource or its group is not accepted.
func desiredOf(w *apicache.Reader, r *v1alpha1.Resource, g *v1alpha1.ResourceGroup, self string) (*desired, error) {
	cluster, clusterErr := w.Cluster(g.Spec.ClusterName)
	resources, resourcesErr := w.Resources(kube.KeyOf(g))
	nodes, nodesErr := w.Nodes()
	spec, specErr := json.Marshal(r.Spec)
	if err := cmp.Or(clusterErr, resourcesErr, nodesErr, specErr); err != nil {
		return nil, err
	}
	if !accepted(r, g, cluster) {
		return nil, nil //nolint:nilnil // nothing is known, which is no error
	}
	// The possibleOwners of a new resource count once the manager has accepted it.
	resources = slices.DeleteFunc(resources, func(o *v1alpha1.Resource) bool { return o.Status.Accepted == nil && !apicache.Accepted(o) })
	existed := r.Status.Provisioned || backup.MarkedAsHeldData(r)
	d := &desired{
		Resource: resourcetype.Identity{UID: r.Identity(), Namespace: r.Namespace, Name: r.Name},
		Group:    resourcetype.Identity{UID: g.Identity(), Namespace: g.Namespace, Name: g.Name},
		Type:     string(r.Spec.Type), Spec: spec, Timing: snapshot.Timing(r, cluster).WithDefaults(),
		Config: roles.Config{Frozen: g.Spec.Maintenance || cluster.Spec.Maintenance, Existed: existed},
	}
	for _, n := range nodes {
		if n.Spec.ClusterName == cluster.Name && snapshot.HasInstance(g, resources, n) {
			d.Config.Peers = append(d.Config.Peers, n.Name)
		}
		d.Config.Frozen = d.Config.Frozen || n.Name == self && n.Spec.Maintenance
	}
	d.Config.Frozen = d.Config.Frozen && !snapshot.IsControlPlane(g)
	slices.Sort(d.Config.Peers)
	// Replicas outlast the primary's stop, so that they stay in sync.
	d.Config.Run = slices.Contains(d.Config.Peers, self) && (wanted(g, r) || r.Status.State == v1alpha1.ResourceOnline || r.Status.State == v1alpha1.ResourceOfflinePending)
	d.Config.Force, d.Discard = requestsOf(r.Annotations, self)
	if request, mine := strings.CutPrefix(r.Annotations[v1alpha1.PrepareRestoreAnnotation], self+"/"); mine {
		d.Restore = request
	}
	return d, nil
}

func accepted(r *v1alpha1.Resource, g *v1alpha1.ResourceGroup, cluster *v1alpha1.Cluster) bool {
	return cluster != nil && snapshot.GroupUsable(g) && r.Spec.Promotable() && apicache.Accepted(r) && validation.AllowedBy(cluster)(r)
}

func wanted(g *v1alpha1.ResourceGroup, r *v1alpha1.Resource) bool {
	return g.Spec.DesiredState != v1alpha1.DesiredOffline && r.Spec.DesiredState != v1alpha1.DesiredOffline &&
		g.DeletionTimestamp == nil && r.DeletionTimestamp == nil
}

// requestsOf reads an operator's requests for this node from a Resource's annotations.
func requestsOf(annotations map[string]string, self string) (force roles.Force, discard string) {
	if rest, mine := strings.CutPrefix(strings.TrimSpace(annotations[v1alpha1.ForcePromotionAnnotation]), self+"/"); mine {
		version, user, _ := strings.Cut(rest, "/")
		force = roles.Force{Node: self, Version: version, User: clip(user, maxUser)}
	}
	if id, mine := strings.CutPrefix(strings.TrimSpace(annotations[v1alpha1.DiscardDataAnnotation]), self+"/"); mine {
		discard = id
	}
	return force, discard
}

// Limits of the status fields, in bytes.
const (
	maxUser     = 253
	maxWord     = 64
	maxPosition = 128
	maxMessage  = 1024
)

func clip(text string, limit int) string {
	return strings.ToValidUTF8(text[:min(len(text), limit)], "")
}
