package join

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"

	certificatesv1 "k8s.io/api/certificates/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/apimachinery/pkg/util/wait"
	certificatesclient "k8s.io/client-go/kubernetes/typed/certificates/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/quorate/quorate/internal/pki"
	"github.com/quorate/quorate/internal/printable"
)

const (
	requestTimeout = 15 * time.Second
	// joinTimeout covers the API server's fallback of reading its client CAs once a minute.
	joinTimeout  = 90 * time.Second
	pollInterval = 200 * time.Millisecond
)

// errRefused marks a final answer, after which the cluster has no record of the key.
var errRefused = errors.New("the cluster refused to admit this host")

// Join has the cluster trust this host as node, and writes the host's kubeconfigs. The caller then creates the Node.
//
// A refusal changes nothing on the host. Join can be repeated after any interruption, and needs no valid token once the cluster has
// admitted the host.
func Join(ctx context.Context, invitation Invitation, host pki.Host, node string) error {
	if problems := validation.IsDNS1123Label(node); len(problems) > 0 {
		return fmt.Errorf("%q is not a valid node name: %s", node, strings.Join(problems, "; "))
	}
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	s, err := discover(ctx, invitation)
	if err != nil {
		return err
	}
	trusted, err := s.trusts(ctx, host, node)
	if err != nil {
		return err
	}
	if !trusted {
		// An evicted host gets a new key. Trusting the old one again would revive every kubeconfig that it has signed.
		if err := s.admit(ctx, invitation, host.Candidate(), node); err != nil {
			return err
		}
		if err := host.PromoteCandidate(); err != nil {
			return err
		}
	}
	return host.Configure(node, s.ca, []string{s.url}, time.Now())
}

// admit returns nil when the API server accepts the candidate's key.
func (s server) admit(ctx context.Context, invitation Invitation, candidate pki.Host, node string) error {
	if trusted, err := s.trusts(ctx, candidate, node); trusted || err != nil {
		return err
	}
	resumed := candidate.HasKey()
	key, err := candidate.EnsureKey() // on disk before the token is bound to it
	if err != nil {
		return err
	}
	request, err := pki.NewRequest(pki.User(pki.HostPrefix+node), key)
	if err != nil {
		return err
	}
	err = s.submit(ctx, invitation, request)
	if errors.Is(err, errRefused) && !resumed {
		return errors.Join(err, os.RemoveAll(candidate.Dir))
	}
	if err != nil {
		return err
	}
	err = wait.PollUntilContextCancel(ctx, pollInterval, true, func(ctx context.Context) (bool, error) { return s.trusts(ctx, candidate, node) })
	if err != nil {
		return fmt.Errorf("waiting for the API server to accept this host; run the command again: %w", err)
	}
	return nil
}

// submit sends the request with the token, and waits for the manager's answer.
func (s server) submit(ctx context.Context, invitation Invitation, request []byte) error {
	requests, err := requestClient(&rest.Config{
		Host: s.url, BearerToken: invitation.bootstrapToken, TLSClientConfig: rest.TLSClientConfig{CAData: s.ca, ServerName: pki.ServerName},
	})
	if err != nil {
		return err
	}
	created, err := requests.Create(ctx, &certificatesv1.CertificateSigningRequest{
		ObjectMeta: metav1.ObjectMeta{GenerateName: "quorate-join-"},
		Spec: certificatesv1.CertificateSigningRequestSpec{
			Request: request, SignerName: SignerName, Usages: []certificatesv1.KeyUsage{certificatesv1.UsageCertSign},
		},
	}, metav1.CreateOptions{})
	switch {
	case apierrors.IsUnauthorized(err) && !s.clock.Before(invitation.Expires):
		return fmt.Errorf("%w: the token expired at %s; run `quorate token` on a member", errRefused, formatTime(invitation.Expires))
	case apierrors.IsUnauthorized(err):
		return fmt.Errorf("%w: the token is wrong or has been revoked; run `quorate token` on a member", errRefused)
	case err != nil:
		return fmt.Errorf("sending the request to join; run the command again: %w", err)
	}
	err = wait.PollUntilContextCancel(ctx, pollInterval, false, func(ctx context.Context) (bool, error) {
		current, err := requests.Get(ctx, created.Name, metav1.GetOptions{})
		if err != nil || len(current.Status.Conditions) == 0 {
			return false, err
		}
		if answer := current.Status.Conditions[0]; answer.Type != certificatesv1.CertificateApproved {
			return false, fmt.Errorf("%w: %s", errRefused, printable.Line(answer.Message))
		}
		return true, nil
	})
	if err != nil && !errors.Is(err, errRefused) {
		return fmt.Errorf("the manager has not answered; check `quorate status` on a member, and run the command again: %w", err)
	}
	return err
}

// trusts reports whether the API server accepts certificates that the host signs as node.
func (s server) trusts(ctx context.Context, host pki.Host, node string) (bool, error) {
	if !host.HasKey() {
		return false, nil
	}
	kubeconfig, err := host.Issue(pki.Profile{Node: node, CA: s.ca, Servers: []string{s.url}, Lifetime: time.Hour}, pki.Admin(node), s.clock)
	if err != nil {
		return false, err
	}
	config, err := clientcmd.RESTConfigFromKubeConfig(kubeconfig)
	if err != nil {
		return false, err
	}
	requests, err := requestClient(config)
	if err != nil {
		return false, err
	}
	_, err = requests.List(ctx, metav1.ListOptions{Limit: 1})
	if err != nil && !apierrors.IsUnauthorized(err) {
		return false, fmt.Errorf("checking this host's key with the API server: %w", err)
	}
	return err == nil, nil
}

// direct returns a configuration with a timeout and without a proxy: the cluster is on a local network.
func direct(config *rest.Config) *rest.Config {
	config = rest.CopyConfig(config)
	config.Timeout = requestTimeout
	config.Proxy = func(*http.Request) (*url.URL, error) { return nil, nil }
	return config
}

func requestClient(config *rest.Config) (certificatesclient.CertificateSigningRequestInterface, error) {
	client, err := certificatesclient.NewForConfig(direct(config))
	if err != nil {
		return nil, err
	}
	return client.CertificateSigningRequests(), nil
}
