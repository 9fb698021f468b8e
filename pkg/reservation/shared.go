package reservation

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
)

// WriterClusterID returns what replaces the cluster id in the keys of a disk with shared writers. The keys of every other resource are
// then foreign to it, and the reverse, so two names for one disk cannot let writers onto a mounted file system.
func WriterClusterID(clusterID, namespace, name string) (string, error) {
	own, err := ClusterNumber(clusterID)
	if err != nil {
		return "", err
	}
	sum := sha256.Sum256([]byte(clusterID + "/" + namespace + "/" + name))
	nonZero := 1 + binary.BigEndian.Uint32(sum[:])%MaxCluster
	return fmt.Sprintf("%06x", own^nonZero), nil
}

// Join registers me as one of several writers, and reserves the disk if nobody has. Nothing on this host may be using the disk (O50).
// mayAct is asked before each command (O8).
func Join(ctx context.Context, dev Device, me Key, mayAct func() error) error {
	a := acquisition{dev: dev, me: me}
	for range maxRounds {
		st, err := writerStatus(ctx, dev, me)
		if err != nil {
			return err
		}
		command := a.register
		switch {
		case !a.registered:
		case !st.Enforced || !st.PTPL:
			return fmt.Errorf("%w: %s forgets them at a power loss, after which a fenced writer could write again", ErrUnsupported, dev.Name())
		case st.Holder == 0 && slices.Contains(st.Keys, me):
			command = func(ctx context.Context) error { return dev.Reserve(ctx, me) }
		default:
			return VerifyWriter(ctx, dev, me, mayAct)
		}
		if err := mayAct(); err != nil {
			return fmt.Errorf("registering with %s: %w", dev.Name(), err)
		}
		if err := retryAttention(func() error { return command(ctx) }); err != nil && !errors.Is(err, ErrConflict) {
			return fmt.Errorf("registering with %s: %w", dev.Name(), err)
		}
	}
	return fmt.Errorf("registering with %s: %w", dev.Name(), ErrContended)
}

// Writers returns the keys that may write, sorted. It returns ErrLost if me is not among them, or if every host may write.
func Writers(ctx context.Context, dev Device, me Key) ([]Key, error) {
	st, err := writerStatus(ctx, dev, me)
	if err != nil {
		return nil, err
	}
	if err := sharedBy(dev.Name(), st, me, 1); err != nil {
		return nil, err
	}
	return slices.Compact(slices.Sorted(slices.Values(st.Keys))), nil
}

// VerifyWriter is VerifyWithLease for one of several writers. It removes no key.
func VerifyWriter(ctx context.Context, dev Device, me Key, mayAct func() error) error {
	if _, err := Writers(ctx, dev, me); err != nil {
		return err
	}
	return keepPaths(ctx, dev, me, mayAct)
}

// CheckSession returns ErrLost if the disk would refuse this host's writes although it lists me, as after an iSCSI login with a new
// session id. Registering the same key again shows that, and changes nothing.
func CheckSession(ctx context.Context, dev Device, me Key) error {
	err := retryAttention(func() error { return dev.Register(ctx, me, me) })
	if errors.Is(err, ErrConflict) {
		return fmt.Errorf("%w: this node's session with %s is not registered", ErrLost, dev.Name())
	}
	return err
}

func writerStatus(ctx context.Context, dev Device, me Key) (Status, error) {
	if d, ok := dev.(*multipath); ok {
		d.writer.Store(uint64(me))
	}
	st, err := ownerStatus(ctx, dev, me)
	if err != nil {
		return Status{}, err
	}
	if foreign := foreignKeys(st, me.Cluster()); len(foreign) > 0 {
		return Status{}, fmt.Errorf("%w --keys %s", &ForeignError{Device: dev.Name(), Key: foreign[0]}, FormatKeys(foreign))
	}
	return st, nil
}

// sharedBy returns ErrLost unless the disk is reserved for its registrants, and me holds it or is registered on so many paths.
func sharedBy(device string, st Status, me Key, paths int) error {
	if st.Holder == 0 || st.Type != WriteExclusiveRegistrantsOnly {
		return fmt.Errorf("%w: %s is not reserved for its registered writers", ErrLost, device)
	}
	mine := slices.DeleteFunc(slices.Clone(st.Keys), func(k Key) bool { return k != me })
	if st.Holder != me && len(mine) < paths {
		return fmt.Errorf("%w: the key of this node was removed from %s", ErrLost, device)
	}
	return nil
}

// notPreempted returns ErrLost if another host may have preempted me. A writer's registrations on newPaths paths prove nothing,
// because they may have come after the preempt (O50).
func (d *multipath) notPreempted(st Status, me Key, newPaths int) error {
	if Key(d.writer.Load()) == me {
		return sharedBy(d.name, st, me, newPaths+1)
	}
	return heldBy(d.name, st, me)
}
