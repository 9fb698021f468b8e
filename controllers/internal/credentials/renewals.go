package credentials

import (
	"context"
	"fmt"
	"slices"
	"strings"

	certificatesv1 "k8s.io/api/certificates/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
)

type renewals struct{ client client.Client }

// SetupRenewals adds the controller that approves agents' requests for a new certificate. Kubernetes signs them.
func SetupRenewals(mgr ctrl.Manager) error {
	return ctrl.NewControllerManagedBy(mgr).Named("agent-renewals").For(&signingRequest{}).Complete(renewals{mgr.GetClient()})
}

// Reconcile answers an agent's request, and leaves all other requests to their approvers.
func (r renewals) Reconcile(ctx context.Context, request ctrl.Request) (ctrl.Result, error) {
	var csr signingRequest
	if err := r.client.Get(ctx, request.NamespacedName, &csr); err != nil {
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	byAgent := strings.HasPrefix(csr.Spec.Username, v1alpha1.AgentUserPrefix) && slices.Contains(csr.Spec.Groups, v1alpha1.AgentUserGroup)
	if !byAgent || !pendingFor(certificatesv1.KubeAPIServerClientSignerName, &csr) {
		return ctrl.Result{}, nil
	}
	var nodes v1alpha1.NodeList
	if err := r.client.List(ctx, &nodes, client.UnsafeDisableDeepCopy); err != nil {
		return ctrl.Result{}, fmt.Errorf("listing Nodes: %w", err)
	}
	return ctrl.Result{}, answer(ctx, r.client, &csr, renewalRefusal(&csr, nodes.Items))
}

// renewalRefusal is empty if a member asks for nothing but its own identity. The signer itself allows only client usages.
func renewalRefusal(csr *signingRequest, nodes []v1alpha1.Node) string {
	request, err := parseRequest(csr)
	if err != nil {
		return err.Error()
	}
	subject := request.Subject
	ownIdentity := subject.CommonName == csr.Spec.Username && slices.Equal(subject.Organization, []string{v1alpha1.AgentUserGroup})
	nothingElse := len(subject.Names) == 2 && len(request.Extensions) == 0
	if !ownIdentity || !nothingElse {
		return fmt.Sprintf("an agent can only renew a certificate for exactly O=%s, CN=%s", v1alpha1.AgentUserGroup, csr.Spec.Username)
	}
	name := strings.TrimPrefix(csr.Spec.Username, v1alpha1.AgentUserPrefix)
	isMember := slices.ContainsFunc(nodes, func(n v1alpha1.Node) bool {
		return n.DeletionTimestamp == nil && (n.Name == name || n.HostNameOrDefault() == name)
	})
	if !isMember {
		return fmt.Sprintf("host %s has no Node, or is being evicted", name)
	}
	return ""
}
