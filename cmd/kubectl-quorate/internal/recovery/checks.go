package recovery

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/equality"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/backup"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/version"
)

// conflict returns an error if the saved objects cannot belong in this API.
func conflict(f *backup.File, all contents) error {
	name, id := f.Cluster.Name, f.Cluster.Status.ClusterID
	if c := all.of(name).Cluster; c != nil && c.Status.ClusterID != "" && c.Status.ClusterID != id {
		return fmt.Errorf("the backup is from another cluster: it has id %s, and Cluster %s in this API server has id %s", id, name, c.Status.ClusterID)
	}
	for _, o := range saved(f) {
		there := all[label(o)]
		if there == nil {
			continue
		}
		if other := all.clusterOf(there); other != "" && other != name {
			return fmt.Errorf("the backup is from another cluster: its %s belongs to Cluster %s in this API server, not to %s", label(o), other, name)
		}
		if there.GetDeletionTimestamp() != nil {
			return fmt.Errorf("%s is being deleted: wait until it is gone", label(o))
		}
	}
	return nil
}

// hostConflict returns an error if a host that has reported cannot be taken over with this backup.
func hostConflict(f *backup.File, nodes []*v1alpha1.Node) error {
	for _, n := range nodes {
		switch agent := n.Status.Agent; {
		case agent == nil:
		case agent.ClusterID != "" && agent.ClusterID != f.Cluster.Status.ClusterID:
			return fmt.Errorf("the backup is from another cluster: it has id %s, and the host %s belongs to the cluster with id %s",
				f.Cluster.Status.ClusterID, n.Name, agent.ClusterID)
		case agent.FunctionalLevel < version.Level2:
			return fmt.Errorf("the agent of %s has version %s, which would restart its groups: upgrade it first", n.Name, agent.Version)
		}
	}
	return nil
}

// differences lists the objects whose spec in the API is not the saved one.
func differences(f *backup.File, all contents) []string {
	var found []string
	for _, o := range saved(f) {
		there := all[label(o)]
		if there == nil || isCore(o) {
			continue
		}
		if fields := differingFields(specOf(o), specOf(there)); len(fields) > 0 {
			found = append(found, fmt.Sprintf("%s differs from the saved object in %s", label(o), strings.Join(fields, ", ")))
		}
	}
	return found
}

func differingFields(ours, theirs reflect.Value) []string {
	var fields []string
	for i := range ours.NumField() {
		field := ours.Type().Field(i)
		if field.Anonymous {
			fields = append(fields, differingFields(ours.Field(i), theirs.Field(i))...)
		} else if !equality.Semantic.DeepEqual(ours.Field(i).Interface(), theirs.Field(i).Interface()) {
			name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
			fields = append(fields, "spec."+name)
		}
	}
	return fields
}

// additions lists the resources that the API has in a saved group and the backup lacks. If one is running, its host would replace it.
func additions(f *backup.File, existing *snapshot.Objects) []string {
	known := map[string]bool{}
	for _, o := range saved(f) {
		known[label(o)] = true
	}
	var found []string
	for _, r := range existing.Resources {
		if !known[label(r)] && known["ResourceGroup "+r.Namespace+"/"+r.Spec.GroupName] {
			found = append(found, label(r)+" is not among the saved objects, so it would restart if it is running")
		}
	}
	return found
}

// hostRisks lists what the agents' reports show that the backup and the API do not cover.
func hostRisks(f *backup.File, nodes []*v1alpha1.Node) []string {
	known := map[string]bool{}
	for _, g := range f.Groups {
		known[string(g.UID)] = true
	}
	ids := nodeIDs(f, nodes)
	var found []string
	for _, n := range nodes {
		if n.Status.Agent == nil {
			if ids[n.Name] != 0 {
				found = append(found, fmt.Sprintf("the agent of %s has not reported: connect it to this API server, or make sure that the host is off", n.Name))
			}
			continue
		}
		for _, g := range n.Status.Agent.Groups {
			if g.Epoch > 0 && !known[g.UID] {
				found = append(found, fmt.Sprintf("%s runs a group %s/%s that was created after these objects were saved, and would stop it",
					n.Name, g.Namespace, g.Name))
			}
		}
	}
	numbered := slices.Collect(maps.Values(ids))
	for _, id := range snapshot.ExpectedHosts(nodes) {
		if !slices.Contains(numbered, id) {
			found = append(found, fmt.Sprintf("the cluster has a host with node id %d, for which there is no Node: create it", id))
		}
	}
	return found
}

// nodeIDs returns the ids that the Nodes must get, by name. What a host reports overrides the backup.
func nodeIDs(f *backup.File, nodes []*v1alpha1.Node) map[string]int32 {
	ids := map[string]int32{}
	for _, n := range f.Nodes {
		ids[n.Name] = n.Status.ID
	}
	for _, n := range nodes {
		if agent := n.Status.Agent; agent != nil && agent.NodeID != 0 && agent.ClusterID == f.Cluster.Status.ClusterID {
			maps.DeleteFunc(ids, func(_ string, id int32) bool { return id == agent.NodeID })
			ids[n.Name] = agent.NodeID
		}
	}
	return ids
}

// secretsOf returns the Secrets that the saved specs name. It searches the specs by type, so it also finds those of new fields.
func secretsOf(f *backup.File) []client.ObjectKey {
	keys := map[client.ObjectKey]bool{}
	for _, o := range saved(f) {
		collectSecrets(specOf(o), o.GetNamespace(), keys)
	}
	return slices.SortedFunc(maps.Keys(keys), func(a, b client.ObjectKey) int { return strings.Compare(a.String(), b.String()) })
}

func collectSecrets(v reflect.Value, namespace string, keys map[client.ObjectKey]bool) {
	if !v.IsValid() || !v.CanInterface() {
		return
	}
	switch ref := v.Interface().(type) {
	case v1alpha1.SecretReference:
		keys[client.ObjectKey{Namespace: ref.Namespace, Name: ref.Name}] = true
	case v1alpha1.LocalSecretReference:
		keys[client.ObjectKey{Namespace: namespace, Name: ref.Name}] = true
	case v1alpha1.SecretKeyReference:
		keys[client.ObjectKey{Namespace: namespace, Name: ref.Name}] = true
	}
	switch v.Kind() {
	case reflect.Pointer:
		collectSecrets(v.Elem(), namespace, keys)
	case reflect.Struct:
		for i := range v.NumField() {
			collectSecrets(v.Field(i), namespace, keys)
		}
	case reflect.Slice, reflect.Map:
		for _, element := range v.Seq2() {
			collectSecrets(element, namespace, keys)
		}
	default:
	}
}
