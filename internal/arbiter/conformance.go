package arbiter

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
)

// Conformance checks a server against the protocol, and yields each requirement with its result. Each race runs for the given
// number of rounds. The checks use one temporary object, and touch no other.
func (c *Client) Conformance(ctx context.Context, rounds int) iter.Seq2[string, error] {
	name := "check-" + strings.ToLower(rand.Text())
	t := trial{client: c, name: name + strings.Repeat("0", MaxNameLength-len(name)), rounds: rounds}
	checks := []struct {
		requirement string
		run         func(context.Context) error
	}{
		{"an object is created only once", t.createOnce},
		{"a write with an outdated ETag is refused", t.staleWrite},
		{"a deleted object cannot be replaced, and its ETag does not return", t.deletedObject},
		{"an object of the largest size is stored unchanged", t.largestObject},
		{"the list follows writes and deletions", t.listing},
		{"a wrong key is refused", t.wrongKey},
		{"exactly one of six racing writers creates an object", t.racingCreates},
		{"exactly one of six racing writers replaces an object", t.racingUpdates},
	}
	return func(yield func(string, error) bool) {
		for _, check := range checks {
			err := check.run(ctx)
			if cleanup := c.Delete(context.WithoutCancel(ctx), t.name); err == nil {
				err = cleanup
			}
			if !yield(check.requirement, err) || ctx.Err() != nil {
				return
			}
		}
	}
}

// trial holds the checks. Each starts without the object.
type trial struct {
	client *Client
	name   string
	rounds int
}

// write stores new content, reads it back and returns it.
func (t trial) write(ctx context.Context, etag string, size int) (Object, error) {
	data := make([]byte, size)
	_, _ = rand.Read(data) // it never fails
	if err := t.client.Put(ctx, t.name, etag, data); err != nil {
		return Object{}, err
	}
	return t.readBack(ctx, data)
}

func (t trial) readBack(ctx context.Context, want []byte) (Object, error) {
	o, err := t.client.Get(ctx, t.name)
	if err == nil && !bytes.Equal(o.Data, want) {
		err = errors.New("a read did not return the last accepted write")
	}
	return o, err
}

// refusesWrite checks that a write under this condition fails and leaves the current content.
func (t trial) refusesWrite(ctx context.Context, etag string, current Object) error {
	if err := refused(t.client.Put(ctx, t.name, etag, []byte("refused")), ErrChanged); err != nil {
		return err
	}
	_, err := t.readBack(ctx, current.Data)
	return err
}

// refused returns nil if a request has failed in the expected way.
func refused(got, want error) error {
	switch {
	case got == nil:
		return errors.New("the server accepted a request that it must refuse")
	case errors.Is(got, want):
		return nil
	}
	return got
}

const smallObject = 32

func (t trial) createOnce(ctx context.Context) error {
	o, err := t.write(ctx, "", smallObject)
	if err != nil {
		return err
	}
	return t.refusesWrite(ctx, "", o)
}

func (t trial) staleWrite(ctx context.Context) error {
	first, err := t.write(ctx, "", smallObject)
	if err != nil {
		return err
	}
	second, err := t.write(ctx, first.ETag, smallObject)
	if err != nil {
		return err
	}
	return t.refusesWrite(ctx, first.ETag, second)
}

func (t trial) deletedObject(ctx context.Context) error {
	first, err := t.write(ctx, "", smallObject)
	if err != nil {
		return err
	}
	if err := t.client.Delete(ctx, t.name); err != nil {
		return err
	}
	if err := refused(t.client.Put(ctx, t.name, first.ETag, first.Data), ErrChanged); err != nil {
		return err
	}
	_, err = t.client.Get(ctx, t.name)
	if err := refused(err, ErrNotFound); err != nil {
		return err
	}
	second, err := t.write(ctx, "", smallObject)
	if err != nil {
		return err
	}
	return t.refusesWrite(ctx, first.ETag, second)
}

func (t trial) largestObject(ctx context.Context) error {
	_, err := t.write(ctx, "", MaxObjectSize)
	return err
}

func (t trial) listing(ctx context.Context) error {
	if _, err := t.write(ctx, "", smallObject); err != nil {
		return err
	}
	for _, exists := range []bool{true, false} {
		names, err := t.client.List(ctx)
		if err != nil {
			return err
		}
		if slices.Contains(names, t.name) != exists {
			return errors.New("the list omits an object, or names a deleted one")
		}
		if err := t.client.Delete(ctx, t.name); err != nil {
			return err
		}
	}
	return nil
}

func (t trial) wrongKey(ctx context.Context) error {
	stranger := *t.client
	stranger.endpoint.Key = rand.Text()
	_, read := stranger.Get(ctx, t.name)
	_, list := stranger.List(ctx)
	for _, result := range []error{read, list, stranger.Put(ctx, t.name, "", []byte("refused")), stranger.Delete(ctx, t.name)} {
		if err := refused(result, ErrKey); err != nil {
			return err
		}
	}
	return nil
}

func (t trial) racingCreates(ctx context.Context) error {
	for range t.rounds {
		if _, err := t.oneWinner(ctx, ""); err != nil {
			return err
		}
		if err := t.client.Delete(ctx, t.name); err != nil {
			return err
		}
	}
	return nil
}

func (t trial) racingUpdates(ctx context.Context) error {
	o, err := t.write(ctx, "", smallObject)
	for round := 0; round < t.rounds && err == nil; round++ {
		o, err = t.oneWinner(ctx, o.ETag)
	}
	return err
}

func (t trial) oneWinner(ctx context.Context, etag string) (Object, error) {
	winner, err := t.client.race(ctx, t.name, etag)
	if err != nil {
		return Object{}, err
	}
	if winner == nil {
		return Object{}, fmt.Errorf("the server refused all %d writers", racers)
	}
	return t.readBack(ctx, winner)
}
