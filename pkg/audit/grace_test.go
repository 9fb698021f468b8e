package audit

import (
	"testing"
	"time"
)

func TestShorterGraceNeedsTwoLooks(t *testing.T) {
	a := New(Options{})
	for i, grace := range []time.Duration{time.Hour, time.Hour, time.Second, time.Second} {
		look := &Look{Ended: time.Unix(int64(60*i), 0)}
		_, certain := a.weigh(look, suspicion{key: "a member still drains", looks: 2, grace: grace})
		if certain != (i == 3) {
			t.Errorf("at look %d, certain is %t", i, certain)
		}
	}
}
