package mishaps

import (
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/overview"
	"github.com/quorate/quorate/test/e2e/beside"
)

// edit replaces one string in the spec of the PostgreSQL resource.
func (s *scene) edit(path, value string) {
	s.Helper()
	s.Patch(s.Resource("orders-postgres"), `[{"op": "replace", "path": "/spec/`+path+`", "value": "`+value+`"}]`)
}

func (s *scene) withObjects(manifests string, during func()) {
	s.Helper()
	s.Apply(manifests)
	during()
	s.Delete(manifests)
}

func (s *scene) withMisspeltDependency(during func()) {
	s.Helper()
	s.edit("dependsOn/0/name", "orders-prpare")
	s.statusNames("orders-prpare")
	during()
	s.edit("dependsOn/0/name", "orders-prepare")
}

func invalidEdit(s *scene) {
	s.withMisspeltDependency(func() { time.Sleep(reaction) })
}

const undecodable = `
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: typo, namespace: default}
spec: {clusterName: nowhere, requests: {cpu: "1e0.5"}}
`

// refused has a misspelt network in the database's group, and a claim to its address from a namespace without permission.
const refused = `
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: orders-ip2, namespace: demo}
spec: {groupName: orders, type: IPAddress, ipAddress: {network: lna, address: 10.77.2.131/24}}
---
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: other, namespace: default}
spec: {clusterName: demo}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: other-ip, namespace: default}
spec: {groupName: other, type: IPAddress, ipAddress: {network: lan, address: ` + virtualIP + `/24}}
`

func badObjects(s *scene) {
	if err := s.Cluster.Create(s.Ctx, beside.Objects(s.T, undecodable)[0]); !apierrors.IsInvalid(err) {
		s.Errorf("creating an object that Go cannot decode: got %v, want Invalid", err)
	}
	s.withObjects(refused, func() {
		s.statusNames("lna")
		s.withMisspeltDependency(func() {
			starts := len(s.writer.Progress().Starts)
			s.PowerCut(s.owner)
			s.Must(s.writer.WaitForRows(s.Ctx, recovery))
			if len(s.writer.Progress().Starts) == starts {
				s.Error("the rows after the power cut did not come from a new server")
			}
			s.AwaitNodes(v1alpha1.NodeDown, s.owner) // the API server may have died with the owner
			s.PowerOn(s.owner)
		})
	})
}

// wrongCommand spends the group's whole failover budget on a typo, and then corrects the typo.
func wrongCommand(s *scene) {
	r := s.Resource("orders-postgres")
	command := r.Spec.GenericApplication.Command[0]
	s.edit("genericApplication/command/0", command+"x")
	s.waitStatus(recovery, "shows the spent budget", func(_ overview.Health, text string) bool {
		return strings.Contains(text, "FailoverThresholdExceeded")
	})
	s.edit("genericApplication/command/0", command)
}
