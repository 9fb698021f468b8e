package secrets

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/go-logr/logr"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/internal/timing"
	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/internal/typespec/smbconf"
	"github.com/quorate/quorate/pkg/dnsupdate"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/resourcetype/container"
	"github.com/quorate/quorate/pkg/snapshot"
)

const (
	// secretRefresh is how soon a change is noticed.
	secretRefresh = timing.SecretRefresh
	// readTimeout is how long the API server may take for a Secret.
	readTimeout = 3 * time.Second
	// FileName is in the state directory: the Secrets that resources and fencing levels of this cluster name.
	FileName = "secrets.json"
)

// Config configures a Cache.
type Config struct {
	Log     logr.Logger
	Cluster string
	// Objects returns the cluster's objects, or nil if none are known yet.
	Objects  func() *apicache.Reader
	Settings func() *state.Settings
	// Path is the file in which the Secrets are stored.
	Path     string
	Problems *state.Problems
}

// Cache holds the Secrets for DNS updates, variables, image pulls, SMB users and fence devices. It reads them before they are needed,
// and can read only those that a Role lets the agent get by name.
type Cache struct {
	cfg Config

	mu sync.Mutex
	// known is the data by namespace/name.
	known map[string]map[string][]byte
	// current has the keys of known whose last read has succeeded. Any other entry may be arbitrarily old.
	current map[string]bool
	// kept is the file's content. It belongs to Run.
	kept map[string]map[string][]byte
}

// New returns a cache. Call Load next.
func New(cfg Config) *Cache { return &Cache{cfg: cfg} }

// Load reads the Secrets that the previous agent stored. Call it before any other method.
func (c *Cache) Load() {
	known, err := state.ReadJSON[map[string]map[string][]byte](c.cfg.Path)
	if err != nil {
		c.cfg.Log.Error(err, "Failed to load the cached Secrets; they are unavailable until the API server is reachable")
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.known, c.current = map[string]map[string][]byte{}, map[string]bool{}
	if known != nil {
		maps.Copy(c.known, *known)
	}
	c.kept = maps.Clone(c.known)
}

// Get returns a Secret's data as last read. It asks the API server only for a Secret that it has never read.
func (c *Cache) Get(ctx context.Context, namespace, name string) (map[string][]byte, error) {
	key := kube.Key{Namespace: namespace, Name: name}
	c.mu.Lock()
	data, found := c.known[key.String()]
	c.mu.Unlock()
	if found {
		return data, nil
	}
	w := c.cfg.Objects()
	if w == nil {
		return nil, fmt.Errorf("the Secret %s is not cached yet, and the API server has not been reached", key)
	}
	data, err := readSecret(ctx, w, key)
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.known[key.String()], c.current[key.String()] = data, true
	return data, nil
}

// GetCurrent is Get for callers that must not go back to an older version. It asks the API server unless the last refresh has read
// the Secret, and does not cache the answer.
func (c *Cache) GetCurrent(ctx context.Context, namespace, name string) (map[string][]byte, error) {
	key := kube.Key{Namespace: namespace, Name: name}
	if data, found := c.lookUpCurrent(key); found {
		return data, nil
	}
	w := c.cfg.Objects()
	if w == nil {
		return nil, fmt.Errorf("reading the Secret %s: the API server has not been reached", key)
	}
	return readSecret(ctx, w, key)
}

func (c *Cache) lookUpCurrent(key kube.Key) (data map[string][]byte, found bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.known[key.String()], c.current[key.String()]
}

// readSecret reads a Secret. No error tells anything of its content.
func readSecret(ctx context.Context, w *apicache.Reader, key kube.Key) (map[string][]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, w.Timeout(readTimeout))
	defer cancel()
	var secret kube.Secret
	if err := w.Server.Get(ctx, key, &secret); apierrors.IsNotFound(err) {
		return nil, fmt.Errorf("reading the Secret %s (it does not exist: create it, or correct its name): %w", key, err)
	} else if err != nil { // without a Role, the API server does not tell whether the Secret exists
		return nil, fmt.Errorf("reading the Secret %s (it must exist, and agents need a Role that lets them get it): %w", key, err)
	}
	return secret.Data, nil
}

// Variables returns the values of a resource's variables that come from Secrets.
func (c *Cache) Variables(ctx context.Context, namespace string, raw json.RawMessage) (map[string]string, error) {
	var spec v1alpha1.ResourceSpec
	if err := json.Unmarshal(raw, &spec); err != nil {
		return nil, fmt.Errorf("reading the spec: %w", err)
	}
	values := c.cachedPullSecrets(namespace, &spec)
	c.addSMBUsers(ctx, namespace, &spec, values)
	described := typespec.Describe(&spec)
	for _, v := range described.Variables {
		if v.ValueFrom == nil {
			continue
		}
		ref := v.ValueFrom.SecretKeyRef
		data, err := c.Get(ctx, namespace, ref.Name)
		if err == nil {
			err = usable(data, ref.Key)
		}
		if err != nil && described.OptionalSecrets {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("the variable %s comes from key %s of the Secret %s/%s: %w", v.Name, ref.Key, namespace, ref.Name, err)
		}
		values[v.Name] = string(data[ref.Key])
	}
	return values, nil
}

// usable says whether a Secret has what a variable can have the value of.
func usable(data map[string][]byte, key string) error {
	value, found := data[key]
	switch {
	case !found:
		return fmt.Errorf("it has no key %q", key)
	case slices.Contains(value, 0):
		return errors.New("its value contains a zero byte, which a variable cannot hold")
	}
	return nil
}

// Run refreshes the Secrets until ctx ends.
func (c *Cache) Run(ctx context.Context) {
	for pause := time.Duration(0); ; {
		if tick.Sleep(ctx, pause) != nil {
			return
		}
		pause = time.Second
		if w := c.cfg.Objects(); w != nil && c.refresh(ctx, w) {
			pause = secretRefresh
		}
	}
}

// refresh reads the Secrets that the cluster's resources name; false means that it is not known which. One that cannot be read stays as it
// was, one that none names is forgotten.
func (c *Cache) refresh(ctx context.Context, w *apicache.Reader) bool {
	refs, err := secretRefs(w, c.cfg.Cluster, c.cfg.Settings())
	if err != nil {
		return false
	}
	next, current := map[string]map[string][]byte{}, map[string]bool{}
	var problems []v1alpha1.AgentProblem
	for _, ref := range refs {
		data, err := readSecret(ctx, w, ref.key)
		if err == nil {
			err = ref.check(data)
		}
		if err != nil {
			c.mu.Lock()
			data = c.known[ref.key.String()]
			c.mu.Unlock()
			if hasCopy := data != nil && ref.check(data) == nil; !hasCopy || !apicache.IsOutage(err) {
				problems = append(problems, ref.problem(err))
			}
		}
		if data != nil {
			next[ref.key.String()], current[ref.key.String()] = data, err == nil
		}
	}
	c.cfg.Problems.Set("secrets", problems)
	c.mu.Lock()
	c.known, c.current = maps.Clone(next), current
	c.mu.Unlock()
	if !reflect.DeepEqual(c.kept, next) { // a start may have read one that was not known yet
		if err := state.WriteDurable(c.cfg.Path, next); err != nil {
			c.cfg.Log.Error(err, "Failed to save the cached Secrets; an agent restart will lose them")
			return true
		}
		c.kept = maps.Clone(next)
	}
	return true
}

// secretRef is a Secret that resources name, and what for.
type secretRef struct {
	key kube.Key
	// signs says that it signs names; keys are what variables want of it.
	signs bool
	keys  []string
	// logsOn is true for the domain account that registers a name.
	logsOn bool
	// pulls is true for an image pull Secret.
	pulls bool
	// fences is true for the credentials of a fence device.
	fences bool
	// smbUsers is true for the users of an SMB share.
	smbUsers bool
	// notifies is true for the URLs and passwords of receivers.
	notifies bool
}

func (r *secretRef) check(data map[string][]byte) error {
	if r.signs {
		if _, err := dnsupdate.ParseKey(data); err != nil {
			return err
		}
	}
	if r.logsOn {
		if _, err := dnsupdate.ParseAccount(data, ""); err != nil {
			return err
		}
	}
	if r.pulls {
		if err := container.CheckPullSecret(data[container.PullSecretKey]); err != nil {
			return err
		}
	}
	if r.smbUsers {
		if _, err := smbconf.ParseUsers(data); err != nil {
			return err
		}
	}
	for _, key := range r.keys {
		if err := usable(data, key); err != nil {
			return fmt.Errorf("key %s: %w", key, err)
		}
	}
	return nil
}

func (r *secretRef) problem(err error) v1alpha1.AgentProblem {
	p := apicache.SecretProblem(v1alpha1.ProblemSecret, r.key.String(), err)
	p.Message = "this node cannot set variables from the Secret: " + err.Error()
	if r.pulls {
		p.Message = "this node cannot use the Secret to pull images: " + err.Error()
	}
	if r.smbUsers {
		p.Message = "this node cannot read the users of an SMB share from the Secret: " + err.Error()
	}
	if r.notifies {
		p.Reason = problem.ReceiverFailing
		p.Message = "this node cannot refresh the credentials of the receivers: " + err.Error()
	}
	if r.fences {
		p.Reason, p.Message = v1alpha1.ProblemFencing, "this node cannot refresh the credentials of a fence device: "+err.Error()
	}
	if r.signs || r.logsOn {
		p.Reason, p.Message = v1alpha1.ProblemNameKey, "this node cannot use the Secret to register DNS names: "+err.Error()
	}
	return p
}

func dnsOf(spec *v1alpha1.ResourceSpec) v1alpha1.DNSRegistration {
	if spec.NetworkName == nil || spec.NetworkName.DNS == nil {
		return v1alpha1.DNSRegistration{}
	}
	return *spec.NetworkName.DNS
}

// secretRefs are the Secrets that resources of a cluster name, sorted. Those of variables are of no interest where the group never runs.
func secretRefs(w *apicache.Reader, cluster string, self *state.Settings) ([]*secretRef, error) {
	resources, err := w.ClusterResources(cluster)
	if err != nil {
		return nil, err
	}
	fencing, err := fencingSecrets(w, cluster, self)
	if err != nil {
		return nil, err
	}
	refs := map[string]*secretRef{}
	at := func(namespace, name string) *secretRef {
		key := kube.Key{Namespace: namespace, Name: name}
		if refs[key.String()] == nil {
			refs[key.String()] = &secretRef{key: key}
		}
		return refs[key.String()]
	}
	for _, ref := range fencing {
		at(ref.Namespace, ref.Name).fences = true
	}
	for _, ref := range alertSecrets(w, cluster) {
		at(ref.Namespace, ref.Name).notifies = true
	}
	owners := state.PossibleOwners(resources)
	for _, r := range resources {
		switch dns := dnsOf(&r.Spec); {
		case dns.Kerberos != nil:
			at(r.Namespace, dns.Kerberos.SecretRef.Name).logsOn = true
		case dns.TSIGSecretRef != nil:
			at(r.Namespace, dns.TSIGSecretRef.Name).signs = true
		}
		if !state.MayOwn(owners[snapshot.GroupKeyOf(r)], self) {
			continue
		}
		for _, ref := range pullSecretsOf(&r.Spec) {
			at(r.Namespace, ref.Name).pulls = true
		}
		if ref := smbUsersSecretOf(&r.Spec); ref != nil {
			at(r.Namespace, ref.Name).smbUsers = true
		}
		for _, v := range typespec.Describe(&r.Spec).Variables {
			if v.ValueFrom != nil {
				ref := at(r.Namespace, v.ValueFrom.SecretKeyRef.Name)
				ref.keys = append(ref.keys, v.ValueFrom.SecretKeyRef.Key)
			}
		}
	}
	var list []*secretRef
	for _, text := range slices.Sorted(maps.Keys(refs)) {
		list = append(list, refs[text])
	}
	return list, nil
}
