package durable

import (
	"errors"
	"testing"
	"testing/synctest"
)

func TestBehindOnAFaultyDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var b Behind[int]
		results := make(chan error)
		stored := 0
		write := func(n int) error {
			err := <-results
			if err == nil {
				stored = n
			}
			return err
		}
		for range 3 {
			b.Update(func(n *int) { *n++ }, write)
		}
		if b.Load(0); b.Get() != 3 {
			t.Errorf("the value is %d while the disk hangs, want 3", b.Get())
		}
		results <- errors.New("full")
		synctest.Wait()
		b.Update(func(*int) {}, write)
		results <- nil
		if synctest.Wait(); stored != 3 {
			t.Errorf("the retry stored %d, want 3", stored)
		}
	})
}
