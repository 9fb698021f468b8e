package e2etest

import (
	"time"

	"github.com/quorate/quorate/internal/timing"
)

// Allowance is the time that a busy machine may add to a timer of the product. A test that waits for the effect of a
// timer waits for the timer's constant plus Allowance. An upper bound that checks a guarantee does not use it.
const Allowance = 10 * time.Second

// DampingLimit is how long a Node may still show a repaired link or network as down. The agent remembers flaps for
// minutes, so a test must expect the longest wait even after its own first fault.
const DampingLimit = timing.MaxFlapWait + timing.LazyStatusInterval + Allowance
