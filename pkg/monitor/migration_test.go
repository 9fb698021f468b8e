package monitor

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/runstate"
)

// fakeGuest logs how it is started and stopped. host.data has "paused" while Send has paused it.
type fakeGuest struct{ fakeType }

func (f fakeGuest) Send(
	ctx context.Context, inst *resourcetype.Instance, _ resourcetype.OpenStream, progress func(int64, int64),
) error {
	progress(100, 40)
	if f.host.hang(ctx, "Send") {
		return ctx.Err()
	}
	f.host.set(func() { f.host.data["paused"] = "yes" })
	return f.host.call("Send", inst)
}

func (f fakeGuest) Resume(_ context.Context, inst *resourcetype.Instance) error {
	if err := f.host.call("Resume", inst); err != nil {
		return err
	}
	f.host.set(func() { delete(f.host.data, "paused") })
	return nil
}

func (f fakeGuest) Receive(ctx context.Context, inst *resourcetype.Instance, _ resourcetype.OpenStream) error {
	if err := inst.Save(fakeData{Started: "image"}); err != nil {
		return err
	}
	f.host.set(func() { f.host.instances[inst.Resource.Name] = 1 })
	if f.host.hang(ctx, "Receive") {
		return ctx.Err()
	}
	return f.host.call("Receive", inst)
}

func (f fakeGuest) Online(ctx context.Context, inst *resourcetype.Instance) error {
	if !inst.Migrated {
		return f.fakeType.Online(ctx, inst)
	}
	if !strings.Contains(string(inst.Data), "image") {
		return errors.New("the data of Receive are lost")
	}
	f.host.point("Continue.before")
	return f.host.call("Continue", inst)
}

func (f fakeGuest) Offline(ctx context.Context, inst *resourcetype.Instance) error {
	if inst.Migrated {
		f.host.call("Kill", inst)
	}
	return f.fakeType.Offline(ctx, inst)
}

type noStreams struct{}

func (noStreams) Dial(context.Context, model.NodeID, string) (resourcetype.Stream, error) {
	return nil, errors.ErrUnsupported
}

func (noStreams) Listen(model.NodeID, string) (resourcetype.OpenStream, func()) {
	return nil, func() {}
}

var testImage = runstate.ImageID{Resource: "uid-app", Epoch: 2, Attempt: 1}

func withGuest(epoch model.Epoch, runs bool, image runstate.ImageID) GroupDesired {
	d := desired(epoch, runs)
	d.Resources[2].Type = "Guest"
	d.Image = image
	return d
}

func guestBed(t *testing.T) *bed {
	b := newBed(t)
	b.addGuests()
	return b
}

func (b *bed) addGuests() { b.types.Register("Guest", fakeGuest{fakeType{b.host}}) }

func (b *bed) inPhase(phase MigrationPhase) Migration {
	b.t.Helper()
	return b.eventually(string(phase), func(r GroupReport) bool { return r.Migration.Phase == phase }).Migration
}

func (b *bed) called(call string) bool { return slices.Contains(b.host.log(), call) }

func (b *bed) awaitCall(call string) {
	b.t.Helper()
	b.eventually(call, func(GroupReport) bool { return b.called(call) })
}

func (b *bed) send() {
	b.t.Helper()
	b.apply(withGuest(1, true, runstate.ImageID{}))
	b.eventually("online", isOnline)
	b.m.Send("uid-group", testImage, time.Minute)
}

func (b *bed) receive() {
	b.t.Helper()
	b.m.Receive(withGuest(3, true, runstate.ImageID{}), testImage)
	b.inPhase(MigrationReceived)
}

func (b *bed) restartAndAdopt() {
	b.t.Helper()
	b.crash()
	if _, err := b.m.Adopt(); err != nil {
		b.t.Fatal(err)
	}
	if left := b.m.CleanUp(b.t.Context()); len(left) > 0 {
		b.t.Fatal(left)
	}
}

func isReleased(r GroupReport) bool { return r.Running == 0 && r.Released != 0 }

func TestSentGuestIsKilledByItsWithdrawal(t *testing.T) {
	b := guestBed(t)
	b.send()
	b.inPhase(MigrationSent)
	b.apply(withGuest(2, false, testImage))
	b.eventually("released", isReleased)
	b.restartAndAdopt()
	b.apply(withGuest(3, false, runstate.ImageID{}))
	if m := b.report().Migration; m.Phase != MigrationCommitted || m.Image != testImage {
		t.Errorf("the report has %+v, so the image could not be released", m)
	}
	if !b.called("Kill app") || b.called("Resume app") {
		t.Errorf("the paused guest was not killed: %v", b.host.log())
	}
}

func TestResumedGuestIsNotReleased(t *testing.T) {
	b := guestBed(t)
	b.send()
	b.inPhase(MigrationSent)
	b.m.AbortMigration("uid-group", testImage, "the target is gone")
	if err := b.m.Apply(withGuest(2, false, testImage)); err == nil {
		t.Error("the image of a resumed guest was released")
	}
	b.awaitCall("Resume app")
	if r := b.report(); !isOnline(r) || r.Migration.Failure != "the target is gone" {
		t.Errorf("got %+v", r)
	}
}

func TestOrdinaryStopResumesTheGuestFirst(t *testing.T) {
	b := guestBed(t)
	b.send()
	b.inPhase(MigrationSent)
	b.apply(withGuest(2, false, runstate.ImageID{}))
	r := b.eventually("released", isReleased)
	calls := b.host.log()
	resumed := slices.Index(calls, "Resume app")
	inOrder := resumed >= 0 && resumed < slices.Index(calls, "Offline app")
	if !inOrder || b.called("Kill app") || r.Migration.Phase == MigrationCommitted {
		t.Errorf("calls %v, migration %+v", calls, r.Migration)
	}
}

func TestMigrationDeadlines(t *testing.T) {
	for hang, want := range map[string]string{"Send": "not copied within 1m0s", "": "did not confirm"} {
		inFakeTime(t, func(t *testing.T, b *bed) {
			b.addGuests()
			b.host.data["hang"] = hang
			b.send()
			time.Sleep(time.Minute + time.Second)
			synctest.Wait()
			m := b.inPhase(MigrationAborted)
			runs := b.called("Resume app") && isOnline(b.report())
			if !strings.Contains(m.Failure, want) || m.Total != 100 || !runs {
				t.Errorf("got %+v, want %q and a resumed guest", m, want)
			}
		})
	}
}

func TestNextAgentResumesAPausedGuest(t *testing.T) {
	b := guestBed(t)
	b.send()
	b.inPhase(MigrationSent)
	b.restartAndAdopt()
	b.awaitCall("Resume app")
	if err := b.m.Apply(withGuest(2, false, testImage)); err == nil {
		t.Error("the previous agent's image was released")
	}
}

func TestReleasedImageRuns(t *testing.T) {
	for name, interrupt := range map[string]func(*bed){
		"directly": func(b *bed) { b.apply(withGuest(3, true, testImage)) },
		"after a restart": func(b *bed) {
			b.restartAndAdopt()
			b.apply(withGuest(3, true, testImage))
		},
		"with a restart during the start": func(b *bed) {
			b.host.set(func() { b.host.stop = "Continue.before" })
			b.apply(withGuest(3, true, testImage))
			<-b.host.stopped
			b.restartAndAdopt()
		},
		"with a raised epoch": func(b *bed) {
			b.apply(withGuest(3, true, testImage))
			b.apply(withGuest(4, true, runstate.ImageID{}))
		},
	} {
		t.Run(name, func(t *testing.T) {
			b := guestBed(t)
			b.receive()
			interrupt(b)
			b.eventually("online", isOnline)
			if _, boots := b.host.count("app"); boots != 0 || !b.called("Continue app") || b.called("Terminate app") {
				t.Errorf("the image was not resumed: %v", b.host.log())
			}
		})
	}
}

func TestImageWithoutReleaseIsDestroyed(t *testing.T) {
	b := guestBed(t)
	b.receive()
	other := testImage
	other.Attempt++
	if err := b.m.Apply(withGuest(3, true, other)); err == nil {
		t.Fatal("the group starts beside an image")
	}
	b.inPhase(MigrationDiscarded)
	b.apply(withGuest(3, true, other))
	b.eventually("online", isOnline)
	if _, boots := b.host.count("app"); boots != 1 || b.called("Continue app") || !b.called("Terminate app") {
		t.Errorf("the guest did not boot: %v", b.host.log())
	}
}

// restoreLog writes the calls of a checkpointer into the host's log.
type restoreLog struct {
	noCheckpoints
	host *host
}

func (l restoreLog) Restore(_ context.Context, inst *resourcetype.Instance) error {
	return l.host.call("Restore", inst)
}

func (l restoreLog) Adopted(inst *resourcetype.Instance, _ bool) error {
	return l.host.call("Save", inst)
}

// The files of an image that has not resumed may be blank, and must not become the newest save.
func TestCheckpointsAfterAMigration(t *testing.T) {
	for failure, want := range map[error][]string{
		nil:                      {"Continue app", "Save app"},
		errors.New("it is gone"): {"Continue app", "Terminate app", "Restore app", "Online app"},
	} {
		b := guestBed(t)
		b.checkpointer = restoreLog{host: b.host}
		b.crash()
		b.host.fail["Continue app"] = failure
		b.receive()
		b.apply(withGuest(3, true, testImage))
		restarted := b.eventually("online", isOnline).Migration.Phase == MigrationRestarted
		calls := slices.DeleteFunc(b.host.log(), func(call string) bool {
			isCheck := strings.Contains(call, "Alive") || strings.Contains(call, "Maintain")
			return !strings.HasSuffix(call, " app") || isCheck || call == "Receive app"
		})
		if !slices.Equal(calls, want) || restarted != (failure != nil) {
			t.Errorf("failure %v: calls %v, want %v; restarted: %v", failure, calls, want, restarted)
		}
	}
}

func TestImageIsWatchedLikeAResource(t *testing.T) {
	b := guestBed(t)
	b.receive()
	records, _ := b.store.Resources()
	if len(records) != 1 || !records[0].Live() || !strings.Contains(string(records[0].Data), "image") || !b.m.Active() {
		t.Errorf("the guardian would overlook the image: %+v", records)
	}
	d := withGuest(3, true, testImage)
	err := b.m.Exclusive(t.Context(), &Outside{Group: d.Group, Resource: d.Resources[2]}, nil)
	if !errors.Is(err, ErrInUse) {
		t.Errorf("the search for strays got %v", err)
	}
	left := b.m.StopAll(t.Context(), b.now()+10*time.Second)
	records, _ = b.store.Resources()
	if instances, _ := b.host.count("app"); len(left) > 0 || instances != 0 || len(records) > 0 || b.m.Active() {
		t.Errorf("the image has outlived the quorum: %v, %+v", left, records)
	}
}

func TestIncompleteImageIsDestroyed(t *testing.T) {
	b := guestBed(t)
	b.host.data["hang"] = "Receive"
	b.m.Receive(withGuest(3, true, runstate.ImageID{}), testImage)
	b.eventually("a process", func(GroupReport) bool { n, _ := b.host.count("app"); return n == 1 })
	b.restartAndAdopt()
	b.inPhase(MigrationDiscarded)
	if instances, _ := b.host.count("app"); instances != 0 {
		t.Error("the previous agent's receiving process is left")
	}
}
