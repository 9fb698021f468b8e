package replicateddisk

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/quorate/quorate/internal/outside"
	"github.com/quorate/quorate/pkg/filesystem"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/replicateddisk/internal/blocks"
	"github.com/quorate/quorate/pkg/resourcetype/replicateddisk/internal/drbd"
)

const verificationCallLimit = 5 * time.Second

// request is an instance's question to its peer. Older agents ignore all fields.
type request struct {
	// Examine asks for offer.Copy even if the peer is not the primary.
	Examine bool `json:"examine,omitempty"`
	// StampOffset is for a peer that does not know where the stamp is.
	StampOffset int64 `json:"stampOffset,omitempty"`
	// Hash asks for offer.Sums.
	Hash blocks.Range `json:"hash,omitzero"`
	// Snapshot asks the peer to keep its copy, because a repair is about to change it.
	Snapshot bool `json:"snapshot,omitempty"`
	// Verification is for the peer to store.
	Verification *verification `json:"verification,omitempty"`
}

// limit is how long a peer may work on the request. Goal.Call gives up earlier on a peer that is silent.
//
// A repeated request starts from the beginning, so a peer that needs longer is never heard. Only a verification accepts
// that risk, because its replica is in sync and must stay ready for a promotion.
func (r request) limit() time.Duration {
	verifies := r.Hash.Length > 0 || r.Verification != nil
	if verifies {
		return verificationCallLimit
	}
	return compareLimit
}

// offer is an instance's answer to its peer.
type offer struct {
	// Size of the backing device in bytes.
	Size int64 `json:"size"`
	// Secret and Generations are set only by a primary that is ready for the peer to connect.
	Secret      string           `json:"secret,omitempty"`
	Generations drbd.Generations `json:"generations,omitzero"`
	// Copy is set by such a primary, and on request by any instance with a complete copy.
	Copy *evidence `json:"copy,omitempty"`
	// Complete is set with a requested Copy that is known to have every write which it should have.
	// Without Copy, it means that a detached device may have them all.
	Complete bool `json:"complete,omitempty"`
	// Restored is set by a primary whose copy has gone back in time without DRBD's knowledge.
	Restored bool `json:"restored,omitempty"`
	// Starting is true until the instance has attached its device, or has found out why it cannot.
	Starting bool     `json:"starting,omitempty"`
	Sums     []uint64 `json:"sums,omitempty"`
}

// ask returns the peer's offer.
func (d *disk) ask(ctx context.Context, r request) (offer, error) {
	var o offer
	peer := d.peer()
	if !peer.Up {
		return o, errors.New("it is not up")
	}
	raw, err := json.Marshal(r)
	if err != nil {
		return o, err
	}
	ctx, cancel := context.WithTimeout(ctx, r.limit())
	defer cancel()
	call := outside.Call{Kind: outside.Peer, Name: "ask", Args: []string{peer.Name}}
	raw, err = outside.Do(ctx, call, func() ([]byte, error) { return d.goal.Call(ctx, peer.Name, raw) })
	if err == nil {
		err = json.Unmarshal(raw, &o)
	}
	return o, err
}

// Serve implements resourcetype.Promotable. The answer to any request is an offer.
func (t *Type) Serve(ctx context.Context, inst *resourcetype.Instance, goal resourcetype.Goal, from string, raw []byte) ([]byte, error) {
	d, err := t.open(inst, goal)
	if err != nil {
		return nil, err
	}
	if from == "" || from != d.peer().Name {
		return nil, fmt.Errorf("%s is not the peer of %s", from, inst.NodeName)
	}
	var r request
	if err := json.Unmarshal(raw, &r); err != nil {
		return nil, err
	}
	var o offer
	switch {
	case r.Hash.Length > 0:
		o.Sums, err = blocks.Sums(ctx, d.spec.Device, r.Hash)
	case r.Verification != nil:
		err = d.storeVerification(*r.Verification)
	default:
		o, err = d.serveWithStamp(ctx, r)
	}
	if err != nil {
		return nil, err
	}
	return json.Marshal(o)
}

// serveWithStamp answers the requests for which this copy's stamp is read.
func (d *disk) serveWithStamp(ctx context.Context, r request) (offer, error) {
	last, err := d.lastStamp()
	if err != nil {
		return offer{}, err
	}
	stampOffset := cmp.Or(last.Offset, r.StampOffset)
	switch {
	case r.Snapshot:
		return offer{}, d.serveSnapshot(ctx, stampOffset)
	case r.Examine:
		return d.offerEvidence(ctx, stampOffset)
	}
	return d.offerConnection(ctx, stampOffset)
}

// offerEvidence answers "no copy" only if the copy is known to be lost, because that lets the peer promote one that may
// lack writes. A copy that cannot be attached or read may be complete, so a crashed replica keeps waiting for it.
// Other replicas do not wait for a detached device, because that would delay the failover after each forced stop.
func (d *disk) offerEvidence(ctx context.Context, stampOffset int64) (offer, error) {
	started := d.started.Load()
	s, err := d.device.Status()
	switch {
	case err != nil:
		return offer{}, err
	case !s.Attached():
		hasFailed, err := d.marker(failed).isSet()
		lost := d.lacksMetadata.Load() || hasFailed
		return offer{Starting: !started, Complete: !lost}, err
	case s.Disk == drbd.Inconsistent:
		return offer{}, nil
	}
	e, _, err := d.examine(ctx, stampOffset)
	if err != nil {
		return offer{}, err
	}
	c, err := d.localCopy(ctx)
	return offer{Copy: &e, Complete: c.intact() && !c.mayHaveMissedWrites()}, err
}

func (d *disk) offerConnection(ctx context.Context, stampOffset int64) (o offer, err error) {
	if o.Size, err = filesystem.DeviceSize(d.spec.Device); err != nil {
		return o, err
	}
	s, err := d.promoted()
	ready := err == nil && d.goal.Promoted && s.Listening() && !s.Frozen
	if !ready {
		return o, nil
	}
	if unformatted, err := d.marker(formatting).isSet(); err != nil || unformatted {
		return o, err
	}
	if o.Restored, err = d.marker(restored).isSet(); err != nil {
		return o, err
	}
	link, err := d.device.Link()
	if err != nil {
		return o, err
	}
	e, _, err := d.examine(ctx, stampOffset)
	o.Secret, o.Generations, o.Copy = link.Secret, e.Generations, &e
	return o, err
}
