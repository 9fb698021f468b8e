package console

import (
	"context"
	"math"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"github.com/quorate/quorate/internal/tick"
)

// softLimit leaves room for the program's code within a resident size of 300 MB.
const softLimit = 215 << 20

// limitMemory makes the garbage collector keep to softLimit until the context ends. By default, the copy of a large cluster would
// take twice its size. The limit rises with a cluster that does not fit, because the collector would otherwise run all the time.
func limitMemory(ctx context.Context) {
	if debug.SetMemoryLimit(-1) != math.MaxInt64 {
		return // the user has set GOMEMLIMIT
	}
	defer debug.SetMemoryLimit(math.MaxInt64)
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	for {
		metrics.Read(live)
		debug.SetMemoryLimit(max(softLimit, int64(1.3*float64(live[0].Value.Uint64()))))
		if tick.Sleep(ctx, time.Second) != nil {
			return
		}
	}
}
