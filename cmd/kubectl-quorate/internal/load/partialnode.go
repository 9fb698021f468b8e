package load

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
)

// partialNode is what an overview needs of a node. Most of a node is what its agent says of each group, disk and peer.
type partialNode struct {
	Metadata struct {
		Name string `json:"name"`
	} `json:"metadata"`
	Spec struct {
		ClusterName  string                `json:"clusterName"`
		Availability v1alpha1.Availability `json:"availability"`
		Maintenance  bool                  `json:"maintenance"`
		Votes        *int32                `json:"votes"`
	} `json:"spec"`
	Status struct {
		State          v1alpha1.NodeState       `json:"state"`
		ID             int32                    `json:"id"`
		JoinedAt       *metav1.Time             `json:"joinedAt"`
		Conditions     []metav1.Condition       `json:"conditions"`
		DuplicateAgent *v1alpha1.DuplicateAgent `json:"duplicateAgent"`
		Agent          *struct {
			Version   string                   `json:"version"`
			Problems  []v1alpha1.AgentProblem  `json:"problems"`
			Instances []v1alpha1.AgentInstance `json:"instances"`
			View      *v1alpha1.AgentView      `json:"view"`
			Host      *v1alpha1.AgentHost      `json:"host"`
		} `json:"agent"`
	} `json:"status"`
}

func (l *partialNode) node() v1alpha1.Node {
	n := v1alpha1.Node{ObjectMeta: metav1.ObjectMeta{Name: l.Metadata.Name}}
	n.Spec.ClusterName, n.Spec.Availability, n.Spec.Maintenance, n.Spec.Votes = l.Spec.ClusterName, l.Spec.Availability, l.Spec.Maintenance, l.Spec.Votes
	n.Status.State, n.Status.ID, n.Status.JoinedAt, n.Status.Conditions = l.Status.State, l.Status.ID, l.Status.JoinedAt, l.Status.Conditions
	n.Status.DuplicateAgent = l.Status.DuplicateAgent
	if a := l.Status.Agent; a != nil {
		n.Status.Agent = &v1alpha1.AgentStatus{
			Version: a.Version, Problems: a.Problems, Instances: a.Instances, View: a.View, Host: a.Host,
		}
	}
	return n
}
