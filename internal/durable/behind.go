package durable

import (
	"reflect"
	"sync"
)

// Behind holds a value for all goroutines, and stores it in the background, so that a disk that hangs delays no caller.
// It suits a value of which an older version is harmless. The zero value is ready for use.
type Behind[T any] struct {
	mu              sync.Mutex
	saving          bool
	current, stored T
}

// Get returns the value. Its slices and maps are shared.
func (b *Behind[T]) Get() T {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.current
}

// Saving reports whether the disk is about to get a newer value.
func (b *Behind[T]) Saving() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.saving
}

// Load takes the value that was read from the disk, unless a newer one is being written.
func (b *Behind[T]) Load(stored T) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.saving {
		b.current = stored
		b.stored = stored
	}
}

// Update changes the value, and has write store it. change must replace slices and maps, not modify them. After a
// failed write, the next Update tries again.
func (b *Behind[T]) Update(change func(*T), write func(T) error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	change(&b.current)
	if !b.saving && b.dirty() {
		b.saving = true
		go b.save(write)
	}
}

func (b *Behind[T]) dirty() bool { return !reflect.DeepEqual(b.current, b.stored) }

func (b *Behind[T]) save(write func(T) error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for b.dirty() {
		next := b.current
		b.mu.Unlock()
		err := write(next)
		b.mu.Lock()
		if err != nil {
			break
		}
		b.stored = next
	}
	b.saving = false
}
