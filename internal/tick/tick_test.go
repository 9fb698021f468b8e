package tick

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestTickersFireTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fast := NewTicker(250 * time.Millisecond)
		defer fast.Stop()
		time.Sleep(37 * time.Millisecond)
		began, slow := time.Now(), NewTicker(time.Second)
		defer slow.Stop()
		last := <-slow.C
		if wait := last.Sub(began); wait <= 0 || wait > time.Second {
			t.Errorf("the first tick came after %s", wait)
		}
		synctest.Wait()
		<-fast.C
		for range 3 {
			var fourth time.Time
			for range 4 {
				fourth = <-fast.C
			}
			at := <-slow.C
			if !at.Equal(fourth) || at.Sub(last) != time.Second {
				t.Errorf("the slow ticker fired %s after its last tick and %s after the fast one", at.Sub(last), at.Sub(fourth))
			}
			last = at
		}
	})
}

func TestSlowReceiverAndStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ticker := NewTicker(time.Second)
		time.Sleep(time.Minute)
		synctest.Wait()
		<-ticker.C
		if len(ticker.C) != 0 {
			t.Error("missed ticks were kept")
		}
		<-ticker.C
		ticker.Stop()
		ticker.Stop()
		time.Sleep(time.Minute)
		if len(ticker.C) != 0 {
			t.Error("a stopped ticker fired")
		}
	})
}
