package secrets

import (
	"context"
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/printable"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
)

// minConcealed keeps short values, such as "1" or "true", from garbling every message.
const minConcealed = 6

// GetWithKey is Get, but asks the API server again if the cached data lacks the key.
func (c *Cache) GetWithKey(ctx context.Context, ref v1alpha1.SecretReference, key string) (map[string][]byte, error) {
	data, err := c.Get(ctx, ref.Namespace, ref.Name)
	w := c.cfg.Objects()
	if err != nil || data[key] != nil || w == nil {
		return data, err
	}
	name := kube.Key{Namespace: ref.Namespace, Name: ref.Name}
	if data, err = readSecret(ctx, w, name); err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.known[name.String()] = data
	return data, nil
}

// Conceal replaces the values of the cached Secrets in a text.
func (c *Cache) Conceal(text string) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	var values []string
	for _, data := range c.known {
		for _, value := range data {
			if line := printable.Line(strings.TrimSpace(string(value))); len(line) >= minConcealed {
				values = append(values, line)
			}
		}
	}
	slices.SortFunc(values, func(a, b string) int { return len(b) - len(a) }) // one may contain another
	for _, value := range values {
		text = strings.ReplaceAll(text, value, "[secret]")
	}
	return text
}

// alertSecrets returns the Secret of the cluster's receivers, if they need one.
func alertSecrets(w *apicache.Reader, cluster string) []v1alpha1.SecretReference {
	c, _ := w.Cluster(cluster)
	if c == nil || c.Spec.Alerts == nil || c.Spec.Alerts.SecretRef == nil {
		return nil
	}
	return []v1alpha1.SecretReference{*c.Spec.Alerts.SecretRef}
}
