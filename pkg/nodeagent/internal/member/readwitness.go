package member

import (
	"context"
	"errors"

	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// ReadWitnessState returns the cluster state that is stored on the witness. It neither registers nor writes, so it does not disturb
// the holder.
func ReadWitnessState(ctx context.Context, s *state.Settings) ([]byte, error) {
	if s.Witness == nil {
		return nil, errors.New("the cluster has no witness")
	}
	cluster, err := state.ClusterID(s)
	if err != nil {
		return nil, err
	}
	device, err := openDevice(ctx, *s.Witness, cluster, s.NodeName)
	if err != nil {
		return nil, err
	}
	content, err := device.Load(ctx)
	return content.State, errors.Join(err, device.Close())
}
