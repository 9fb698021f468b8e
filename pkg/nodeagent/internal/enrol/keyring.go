package enrol

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

const (
	// keyRefresh is how often the Secret with the heartbeat keys is read again: how soon a rotation arrives where nobody tells of it.
	keyRefresh = 30 * time.Second
	// keyHurry is how often it is read while a peer accepts a key that is not known here, or signs with one: a rotation is under way.
	keyHurry = 3 * time.Second
	// keyRetry is how long a failed reading of the keys is not tried again.
	keyRetry = 3 * time.Second
	// keyGrace is how long a key that was replaced in the Secret is still accepted, so that agents which read the Secret at different
	// times go on hearing each other. It is some times keyRefresh.
	keyGrace = 2 * time.Minute
)

// keyring holds the heartbeat keys during a rotation. Agents read the Secret at different times, and each signs with the
// newest key that its peer accepts (pkg/heartbeat). So the old key only has to stay accepted until all agents have the new
// one.
type keyring struct {
	// secret are the keys of the Secret, newest first.
	secret [][]byte
	// retired has left the Secret and is accepted until then; nil if there is none.
	retired []byte
	until   time.Duration
}

// take takes over what the Secret has now.
func (k *keyring) take(secret [][]byte, now time.Duration) {
	if len(k.secret) > 0 && !has(secret, k.secret[0]) {
		k.retired, k.until = k.secret[0], now+keyGrace
	}
	if k.retired != nil && has(secret, k.retired) {
		k.retired = nil
	}
	k.secret = secret
}

// inForce are the keys to accept, newest first: at most two.
func (k *keyring) inForce(now time.Duration) [][]byte {
	keys := slices.Clone(k.secret)
	if len(keys) == 1 && k.retired != nil && now < k.until {
		keys = append(keys, k.retired)
	}
	return keys
}

func has(keys [][]byte, key []byte) bool {
	return slices.ContainsFunc(keys, func(k []byte) bool { return bytes.Equal(k, key) })
}

// rotating says that peers have keys that this node does not: the Secret has changed.
func rotating(s *state.Snapshot, now time.Duration) bool {
	for _, p := range s.Speech {
		if p.Heard && p.KeyUnknown {
			return true
		}
	}
	forged := s.Heartbeat.Drop("Forged")
	return forged.Count > 0 && now-forged.LastAt < state.RecentDropWindow
}

// keyInSecret and previousInSecret are the data keys of the Secret with the heartbeat keys.
const (
	keyInSecret      = "key"
	previousInSecret = "previous"
)

// readKeys reads the heartbeat keys, the one that signs first. No error tells anything of their content.
func readKeys(ctx context.Context, w *apicache.Reader, ref v1alpha1.SecretReference) ([][]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, w.Timeout(apicache.DirectTimeout))
	defer cancel()
	var secret kube.Secret
	if err := w.Server.Get(ctx, kube.Key{Namespace: ref.Namespace, Name: ref.Name}, &secret); err != nil {
		return nil, fmt.Errorf("reading the heartbeat key from Secret %s/%s: %w", ref.Namespace, ref.Name, err)
	}
	current := secret.Data[keyInSecret]
	if len(current) < minKeySize {
		return nil, fmt.Errorf("heartbeat key: data key %[3]q of Secret %[1]s/%[2]s has %[4]d bytes, it needs at least %[5]d",
			ref.Namespace, ref.Name, keyInSecret, len(current), minKeySize)
	}
	keys := [][]byte{current}
	if previous := secret.Data[previousInSecret]; len(previous) >= minKeySize {
		keys = append(keys, previous)
	}
	return keys, nil
}

const minKeySize = 16

// CheckKey says why the cluster's heartbeat key cannot be read or used.
func CheckKey(ctx context.Context, w *apicache.Reader, cluster *v1alpha1.Cluster) error {
	_, err := readKeys(ctx, w, cluster.Spec.Heartbeat.KeySecretRef)
	return err
}
