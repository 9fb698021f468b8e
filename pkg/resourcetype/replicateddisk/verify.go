package replicateddisk

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/replicateddisk/internal/blocks"
)

// shareInterval bounds the progress that a restart or a move loses.
const shareInterval = 10 * time.Second

// verifier is the state of a replica that is connected and up to date. It compares one range of blocks in each Reconcile.
//
// DRBD's own verification is not used. It marks differing blocks in the bitmap, so the next reconnection would overwrite the replica's
// blocks although the primary's may be the damaged ones. DRBD also refuses a peer with another verify-alg, such as an older agent's.
type verifier struct {
	verification
	suspects suspects
	// shared is what both hosts have stored, since sharedAt.
	shared   verification
	sharedAt time.Time
}

// verify continues the comparison with the primary's copy, and reports the result.
func (d *disk) verify(ctx context.Context, size int64, state *resourcetype.InstanceState) error {
	if d.verifier == nil {
		stored, err := load[verification](d.marker(verified))
		if err != nil { // a new start would forget the differences that were found
			return verificationFailed(err)
		}
		d.verifier = &verifier{verification: stored}
	}
	v, began := d.verifier, time.Now()
	after, err := d.verificationRequiredAfter()
	if err != nil { // an earlier comparison must not count for a later repair
		return verificationFailed(err)
	}
	v.verification = v.require(after, began).schedule(d.spec, began)
	wanted := d.spec.VerifyAt != nil || d.spec.VerifyInterval != nil || v.Required && v.running()
	if wanted && v.running() {
		err = d.verifyRange(ctx, size)
		pace := time.Second * (blocks.MaxLength >> 20) / time.Duration(d.minRate())
		state.Again = max(pace-time.Since(began), time.Millisecond)
	}
	if err == nil {
		err = d.shareVerification(ctx)
	}
	if wanted {
		state.Message = v.summary(size)
	}
	if found := cmp.Or(v.Found, v.Earlier); found.Blocks > 0 {
		return d.keepOrDiscard(ctx, d.copiesDiffer(found, state.Message))
	}
	if err != nil {
		state.Again = findingInterval
		return verificationFailed(err)
	}
	return nil
}

func verificationFailed(err error) *finding {
	return &finding{reasonVerificationFailed, "The copies cannot be compared, and Quorate keeps trying: " + err.Error() + ".", ""}
}

func (d *disk) verifyRange(ctx context.Context, size int64) error {
	v := d.verifier
	size -= size % blocks.Size
	r := blocks.Range{Offset: v.Next, Length: min(blocks.MaxLength, size-v.Next)}
	own, err := blocks.Sums(ctx, d.spec.Device, r)
	if err != nil {
		return err
	}
	primary, err := d.ask(ctx, request{Hash: r})
	if err != nil {
		return err
	}
	if len(primary.Sums) != len(own) {
		return errors.New("the primary's agent is too old to verify")
	}
	delay := settleTime
	if v.Found.Blocks > 0 { // the outcome is certain, so a second reading is enough
		delay = 0
	}
	if now := time.Now(); v.suspects.observe(own, primary.Sums, now, delay) {
		v.verification = v.advance(r, slices.Sorted(maps.Keys(v.suspects.sums)), size, now)
		v.suspects = suspects{}
	}
	return nil
}

// shareVerification stores the state on both hosts, so that it survives a change of roles.
func (d *disk) shareVerification(ctx context.Context) error {
	v := d.verifier
	unchanged := v.verification == v.shared && !v.sharedAt.IsZero()
	onlyProgress := v.running() && v.Found == v.shared.Found
	if unchanged || onlyProgress && time.Since(v.sharedAt) < shareInterval {
		return nil
	}
	if err := d.storeVerification(v.verification); err != nil {
		return err
	}
	if _, err := d.ask(ctx, request{Verification: &v.verification}); err != nil {
		return err
	}
	v.shared, v.sharedAt = v.verification, time.Now()
	return nil
}

// requireVerification asks for a comparison that begins after a time. It runs once this copy is an up-to-date replica.
func (d *disk) requireVerification(after time.Time) error {
	return d.marker(verifyAfter).set(strconv.FormatInt(after.Unix(), 10))
}

// verificationRequiredAfter returns the Unix time of requireVerification, or 0.
func (d *disk) verificationRequiredAfter() (int64, error) {
	text, err := d.marker(verifyAfter).text()
	after, _ := strconv.ParseInt(text, 10, 64) // 0 without the marker
	return after, err
}

// storeVerification also decides whether this host's snapshots may expire.
func (d *disk) storeVerification(v verification) error {
	err := store(d.marker(verified), v)
	switch {
	case v.Found.Blocks > 0:
		return errors.Join(err, d.snapshots().Doubt())
	case v.Finished != 0:
		return errors.Join(err, d.snapshots().Confirm(time.Unix(v.Started, 0)))
	}
	return err
}
