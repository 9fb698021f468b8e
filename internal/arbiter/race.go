package arbiter

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"
)

const (
	// racers is the number of concurrent writers in a race.
	racers = 6
	// probeObject is shared by all clients, so that interrupted probes leave only one object behind.
	probeObject = "probe"
)

// ErrNotAtomic says that the server would let both sides of a partition win.
var ErrNotAtomic = errors.New("the server accepted several writes for one version, so it is unsafe as an arbiter")

// Probe runs one race between writers. Other clients may probe at the same time.
func (c *Client) Probe(ctx context.Context) error {
	for range 2 {
		etag, err := c.currentETag(ctx, probeObject)
		if err != nil {
			return err
		}
		// Creating an object and replacing it are separate code paths in a server, and the second decides the vote.
		if _, err := c.race(ctx, probeObject, etag); err != nil || etag != "" {
			return err
		}
	}
	return fmt.Errorf("%s is not an arbiter: it does not store objects", c.endpoint.URL)
}

// RequestTime measures how long a request takes, as the median of five pairs of a read and a write.
func (c *Client) RequestTime(ctx context.Context) (time.Duration, error) {
	times := make([]time.Duration, 5)
	for i := range times {
		start := time.Now()
		etag, err := c.currentETag(ctx, probeObject)
		if err != nil {
			return 0, err
		}
		if err := c.Put(ctx, probeObject, etag, []byte(rand.Text())); err != nil && !errors.Is(err, ErrChanged) {
			return 0, err
		}
		times[i] = time.Since(start) / 2
	}
	slices.Sort(times)
	return times[len(times)/2], nil
}

// currentETag is empty for an object that does not exist.
func (c *Client) currentETag(ctx context.Context, name string) (string, error) {
	o, err := c.Get(ctx, name)
	if errors.Is(err, ErrNotFound) {
		return "", nil
	}
	return o.ETag, err
}

// race sends different contents under the same condition at once. It returns the content that was accepted, or nil.
func (c *Client) race(ctx context.Context, name, etag string) (winner []byte, err error) {
	var contents [racers][]byte
	var results [racers]error
	var writers sync.WaitGroup
	for i := range racers {
		contents[i] = []byte(rand.Text())
		writers.Go(func() { results[i] = c.Put(ctx, name, etag, contents[i]) })
	}
	writers.Wait()
	for i, result := range results {
		switch {
		case result == nil && winner != nil:
			return nil, fmt.Errorf("%s: %w", c.endpoint.URL, ErrNotAtomic)
		case result == nil:
			winner = contents[i]
		case !errors.Is(result, ErrChanged):
			err = result
		}
	}
	return winner, err
}
