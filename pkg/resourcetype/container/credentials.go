package container

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/distribution/reference"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/manual"
)

// PullSecretKey is the key of a Secret of type kubernetes.io/dockerconfigjson.
const PullSecretKey = ".dockerconfigjson"

// PullSecretVariable is the key of Instance.Variables that holds a pull Secret. No environment variable can have that name.
func PullSecretVariable(secret string) string { return "imagePullSecrets/" + secret }

type pullSecretsKey struct{}

// WithPullSecrets passes pull Secrets, keyed by PullSecretVariable, to Check and Image, which get no Instance.
func WithPullSecrets(ctx context.Context, variables map[string]string) context.Context {
	return context.WithValue(ctx, pullSecretsKey{}, variables)
}

func pullSecretsOf(ctx context.Context) map[string]string {
	variables, _ := ctx.Value(pullSecretsKey{}).(map[string]string)
	return variables
}

// login is one entry of a Docker configuration file.
type login struct {
	Username string `json:"username"`
	Password string `json:"password"`
	Auth     string `json:"auth"`
}

// CheckPullSecret reports what makes the content of a pull Secret unusable. The error never quotes credentials.
func CheckPullSecret(content []byte) error {
	_, err := parseLogins(content)
	return err
}

func parseLogins(content []byte) (map[string]login, error) {
	var config struct {
		Auths map[string]login `json:"auths"`
	}
	if json.Unmarshal(content, &config) != nil || len(config.Auths) == 0 {
		return nil, errors.New("key " + PullSecretKey + manual.Commands(" must hold JSON with an auths object: use `kubectl create secret docker-registry`"))
	}
	for _, registry := range slices.Sorted(maps.Keys(config.Auths)) {
		auth := config.Auths[registry].Auth
		if auth == "" {
			continue
		}
		plain, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(strings.TrimSpace(auth), "="))
		user, password, found := strings.Cut(string(plain), ":")
		if err != nil || !found {
			return nil, fmt.Errorf("key %s: the auth of registry %q must be USER:PASSWORD in base64", PullSecretKey, registry)
		}
		config.Auths[registry] = login{Username: user, Password: password}
	}
	return config.Auths, nil
}

// loginsFor returns the logins that match an image: in the order of the Secrets, and within one the most specific first.
func loginsFor(ref string, secrets []v1alpha1.LocalSecretReference, variables map[string]string) []login {
	image, err := reference.ParseDockerRef(ref)
	if err != nil {
		return nil
	}
	var found []login
	for _, secret := range secrets {
		logins, _ := parseLogins([]byte(variables[PullSecretVariable(secret.Name)])) // the agent reports unusable Secrets on its Node
		longestFirst := func(a, b string) int { return cmp.Or(len(b)-len(a), cmp.Compare(a, b)) }
		for _, scope := range slices.SortedFunc(maps.Keys(logins), longestFirst) {
			if inScope(scope, image) {
				found = append(found, logins[scope])
			}
		}
	}
	return found
}

// inScope matches a key of auths: a host, in which * stands for one label, with an optional scheme, port and repository prefix.
func inScope(scope string, image reference.Named) bool {
	host, prefix, _ := strings.Cut(strings.TrimPrefix(strings.TrimPrefix(scope, "https://"), "http://"), "/")
	host, domain := canonicalHost(host), canonicalHost(reference.Domain(image))
	if ok, _ := path.Match(strings.ReplaceAll(host, ".", "/"), strings.ReplaceAll(domain, ".", "/")); !ok && host != domain {
		return false
	}
	prefix = strings.Trim(prefix, "/")
	return prefix == "" || prefix == "v1" || prefix == "v2" || strings.HasPrefix(reference.Path(image)+"/", prefix+"/")
}

func canonicalHost(host string) string {
	host = strings.TrimSuffix(strings.ToLower(host), ":443")
	if host == "index.docker.io" || host == "registry-1.docker.io" {
		return "docker.io"
	}
	return host
}

// credentials gives the login to the image's own registry only, never to a mirror.
func (l login) credentials(ref string) func(host string) (user, password string, err error) {
	registry, _, _ := strings.Cut(ref, "/")
	return func(host string) (string, string, error) {
		if canonicalHost(host) != canonicalHost(registry) {
			return "", "", nil
		}
		return l.Username, l.Password, nil
	}
}

// pullWith tries each login until one works, or pulls anonymously if there is none.
func pullWith(ctx context.Context, e engine, ref string, logins []login) (err error) {
	if len(logins) == 0 {
		return e.Pull(ctx, ref, login{})
	}
	for _, l := range logins {
		if err = e.Pull(ctx, ref, l); err == nil {
			return nil
		}
	}
	return fmt.Errorf("with the credentials of imagePullSecrets: %w", err)
}
