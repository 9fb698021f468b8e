// Package probetest is a shared disk in memory for tests of the storage test.
package probetest

import (
	"slices"
	"sync"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/storagetest/probe"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/reservation"
)

// Size of each disk.
const Size = 16 << 20

// Array is one disk. Its hosts are named by their node ids.
type Array struct {
	Target *reservation.Fake

	mu     sync.Mutex
	blocks map[int64][]byte
}

// New returns a blank disk that enforces reservations.
func New() *Array { return &Array{Target: reservation.NewFake(), blocks: map[int64][]byte{}} }

// Open returns the disk as a node sees it.
func (a *Array) Open(id int32, node model.NodeID) *probe.Disk {
	host := string(rune('0' + node))
	return &probe.Disk{Name: "/dev/test", Reservations: a.Target.Host(host), Data: data{a, host}, Size: Size, ID: id, Node: node}
}

// Put stores data behind the hosts' backs.
func (a *Array) Put(at int64, p []byte) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.blocks[at] = slices.Clone(p)
	if !slices.ContainsFunc(p, func(c byte) bool { return c != 0 }) {
		delete(a.blocks, at)
	}
}

// Pristine reports whether the disk is blank and has no keys.
func (a *Array) Pristine() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.blocks) == 0 && len(a.Target.Status().Keys) == 0
}

type data struct {
	*Array
	host string
}

func (data) Claim() error      { return nil }
func (data) Close() error      { return nil }
func (data) Signature() string { return "" }

func (d data) ReadAt(p []byte, off int64) (int, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	clear(p)
	for at, block := range d.blocks {
		if at >= off && at < off+int64(len(p)) {
			copy(p[at-off:], block)
		}
	}
	return len(p), nil
}

func (d data) WriteAt(p []byte, off int64) (int, error) {
	if !d.Target.MayWrite(d.host) {
		return 0, unix.EBADE
	}
	d.Put(off, p)
	return len(p), nil
}
