package hyper

import (
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
)

// rounds of a long outage: in each, both groups' homes die one after the other, their groups go elsewhere and fail back. One that decides as often
// as an hour of a bad day is over in minutes.
const rounds = 6

// An outage that is long, with failure after failure: all of it is written in order.
// A short form of it is TestControlPlaneGone.
func TestLongOutage(t *testing.T) {
	e2etest.Long(t)
	c := bed.Begin(t)
	began := time.Now()
	c.Must(c.StopAPI(c.Ctx))
	c.AwaitJournal(true, c.Hosts...)
	want := map[beside.Site][][2]string{}
	for range rounds {
		for _, s := range []beside.Site{shop, news} {
			heir := cutAndServe(c, s)
			returns(c, s)
			want[s] = append(want[s], [2]string{"NodeDown", s.Home}, [2]string{"FailoverCompleted", heir}, [2]string{"Failback", s.Home},
				[2]string{"Online", s.Home})
		}
	}
	a, b := watch(c, shop), watch(c, news)
	before := [2]string{process(c, shop, shop.Home), process(c, news, news.Home)}
	back := time.Now()
	startAPI(c, c.Hosts...)
	written(c, c.Hosts...)
	t.Logf("after %s with %d power cuts, all was written within %s", back.Sub(began).Round(time.Second), 2*rounds, time.Since(back).Round(time.Millisecond))
	time.Sleep(3 * time.Second)
	a.quiet(c)
	b.quiet(c)
	if after := [2]string{process(c, shop, shop.Home), process(c, news, news.Home)}; after != before {
		t.Errorf("the catching up has restarted something: processes %v before, %v after", before, after)
	}
	for s, steps := range want {
		story(c, s, began, back, steps...)
		c.AwaitOnline(s.Group, s.Home)
	}
}
