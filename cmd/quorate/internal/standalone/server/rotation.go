package server

import (
	"context"
	"errors"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/cmd/quorate/internal/standalone/datadir"
	"github.com/quorate/quorate/cmd/quorate/internal/standalone/objects"
	"github.com/quorate/quorate/internal/kept"
	"github.com/quorate/quorate/internal/pki"
)

var errRotated = errors.New("the credentials were rotated")

// rotate takes the control plane's part in a rotation of the CA, and reports whether one is under way.
func (r *reconciler) rotate(ctx context.Context, api client.Client) (active bool, err error) {
	if standsIn := r.restart == nil; standsIn {
		return false, nil
	}
	rotation, err := objects.ReadRotation(ctx, api)
	if err != nil || !rotation.Active() {
		return false, err
	}
	restart, err := r.pki.Take(ctx, &rotation.Rotation, time.Now())
	if restart {
		r.log.Info("Restarting for the rotation of the CA", "step", rotation.Step)
		r.restart(errRotated)
	}
	if err != nil || restart || rotation.Served {
		return true, err
	}
	// Each host saves the keys before it takes the step, so they are published first.
	keys, err := r.dir.Keys()
	if err != nil {
		return true, err
	}
	if err := objects.PublishKeys(ctx, api, keys); err != nil {
		return true, err
	}
	rotation.Served = true
	return true, rotation.Write(ctx, api)
}

// replaceRevokedKeys gives data from before a rotation the keys of this host's save. Its own would admit revoked
// credentials, and no host could connect to learn that the data went back.
func (s *Server) replaceRevokedKeys(ctx context.Context) error {
	current := func(keys map[string][]byte) bool { return s.pki.Host.TrustsCA(pki.AuthorityIn(keys).Certificate) }
	stored, err := s.dir.Keys()
	if err != nil || s.SavedKeys == nil || current(stored) {
		return err
	}
	saved := s.SavedKeys()
	if !current(saved) {
		return nil
	}
	aside := kept.Request{Paths: []string{s.dir.PKI()}, Reason: "the API's data had a former CA", Hold: true}
	if _, err := datadir.Default.Kept().Copy(ctx, aside); err != nil {
		return err
	}
	s.log.Warn("The API's data has a former CA; using the keys that this host has saved")
	return s.dir.SetKeys(saved)
}
