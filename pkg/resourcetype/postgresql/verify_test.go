package postgresql

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/quorate/quorate/internal/kept"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// verification is a job on a fake server, with one entry of kept data.
type verification struct {
	*verifyJob
	t     *testing.T
	store kept.Store
}

// newVerification starts a server that answers each query with the SQLSTATE, or with no rows if that is empty.
func newVerification(t *testing.T, sqlState string) *verification {
	t.Helper()
	i := testInstance(t)
	i.goal.AgentStateDir = t.TempDir()

	// The path of t.TempDir is too long for a socket, so the run directory is relative.
	t.Chdir(t.TempDir())
	i.inst.RunDir = "run"

	// Version 14 reads no checksums if there are tablespaces, so a standby needs no pg_basebackup.
	i.spec.Version = 14
	tablespace := filepath.Join(i.spec.DataDirectory, tablespaceDir, "16384")

	replaced := i.spec.DataDirectory + ".replaced"
	for _, dir := range []string{tablespace, replaced, i.workPath(""), filepath.Dir(i.socket())} {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			t.Fatal(err)
		}
	}

	store := i.keptStore(&i.goal)
	if _, err := store.Move(kept.Request{Paths: []string{replaced}, Reason: "a repair"}); err != nil {
		t.Fatal(err)
	}

	listener, err := net.Listen("unix", i.socket())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go answerQueries(conn, sqlState)
		}
	}()

	job := &verifyJob{server: *i.server, goal: i.goal, began: time.Now().Add(time.Second)}
	return &verification{verifyJob: job, t: t, store: store}
}

func answerQueries(conn net.Conn, sqlState string) {
	defer conn.Close()
	backend := pgproto3.NewBackend(conn, conn)

	_, err := backend.ReceiveStartupMessage()
	for err == nil {
		backend.Send(&pgproto3.ReadyForQuery{TxStatus: 'I'})
		backend.Flush()

		_, err = backend.Receive()
		if sqlState != "" {
			backend.Send(&pgproto3.ErrorResponse{Code: sqlState, Message: "a failure"})
		}
	}
}

func (v *verification) keptDataExpires() bool {
	v.t.Helper()
	entries, err := v.store.List()
	if err != nil || len(entries) != 1 {
		v.t.Fatalf("kept data %+v, error %v", entries, err)
	}
	return entries[0].Expires()
}

// forEachKindOfJob runs a subtest for each role, and for each reason to start a verification.
func forEachKindOfJob(t *testing.T, sqlState string, test func(*testing.T, *verification)) {
	for _, primary := range []bool{false, true} {
		for _, requested := range []bool{false, true} {
			t.Run(fmt.Sprint("primary=", primary, " requested=", requested), func(t *testing.T) {
				v := newVerification(t, sqlState)
				v.state.Promoted = primary
				v.requested = requested
				test(t, v)
			})
		}
	}
}

// A primary compares its pages with no other host and reads no checksums, so its verification proves too little.
func TestOnlyAVerifiedStandbyLetsKeptDataExpire(t *testing.T) {
	forEachKindOfJob(t, "", func(t *testing.T, v *verification) {
		if err := v.run(t.Context()); err != nil {
			t.Fatal(err)
		}
		if got, want := v.keptDataExpires(), !v.state.Promoted; got != want {
			t.Errorf("the kept data expires: %t, want %t", got, want)
		}
	})
}

func TestDamageStopsTheExpiryOfKeptData(t *testing.T) {
	const corruptData = "XX001"

	forEachKindOfJob(t, corruptData, func(t *testing.T, v *verification) {
		if err := v.store.Confirm(v.began); err != nil || !v.keptDataExpires() {
			t.Fatalf("the kept data was not confirmed: %v", err)
		}

		err := v.run(t.Context())
		if v.found.Load() == nil || v.keptDataExpires() {
			t.Errorf("result %v, the kept data expires: %t", err, v.keptDataExpires())
		}
	})
}

func TestFailedVerificationConfirmsNothing(t *testing.T) {
	const tooManyConnections = "53300"

	forEachKindOfJob(t, tooManyConnections, func(t *testing.T, v *verification) {
		err := v.run(t.Context())
		if err == nil || v.found.Load() != nil || v.keptDataExpires() {
			t.Errorf("result %v, the kept data expires: %t", err, v.keptDataExpires())
		}
	})
}

func TestAbandonedVerificationConfirmsNothing(t *testing.T) {
	v := newVerification(t, "")
	ctx, cancel := context.WithCancel(t.Context())
	cancel()

	if err := v.run(ctx); err == nil || v.keptDataExpires() {
		t.Errorf("result %v, the kept data expires: %t", err, v.keptDataExpires())
	}
}

func TestVerificationDoesNotCoverALaterRepair(t *testing.T) {
	v := newVerification(t, "")
	v.began = time.Now().Add(-time.Minute)

	if err := v.run(t.Context()); err != nil || v.keptDataExpires() {
		t.Errorf("result %v, the kept data expires: %t", err, v.keptDataExpires())
	}
}

func TestOnlyACompleteVerificationClearsDamage(t *testing.T) {
	i := testInstance(t)
	if err := os.MkdirAll(i.workPath(""), 0o700); err != nil {
		t.Fatal(err)
	}
	defer await(t.Context(), func() (bool, error) { return !i.notes.value.Saving(), nil })

	isReady := func() bool {
		state := resourcetype.InstanceState{Ready: true}
		i.reportDamage(&state)
		return state.Ready
	}
	begin := func(h harm) {
		i.verification.job = &verifyJob{began: time.Now(), compared: true}
		i.verification.job.found.Store(judge([]finding{{harm: h}}))
	}

	begin(harmStandbyRows)
	if i.keepVerifying(); isReady() {
		t.Error("the standby stays ready until the remaining checks end")
	}

	begin(harmOwnFile)
	if i.finishVerification(errors.New("a check has failed")); isReady() {
		t.Error("an incomplete verification has cleared the damage")
	}

	begin(harmOwnFile)
	if i.finishVerification(nil); !isReady() {
		t.Error("a complete verification has not cleared the damage")
	}
}
