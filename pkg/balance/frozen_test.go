package balance

import (
	"testing"

	"github.com/quorate/quorate/internal/testsupport/frozen"
)

// All members of a balancer must put a client into the same bucket. TestBucketOf covers the hash.
func TestFrozenSeed(t *testing.T) { frozen.Unchanged(t, "wire/balancer-seed.json", Seed("uid")) }
