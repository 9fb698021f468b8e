package fencing

import (
	"context"
	"encoding/json"
	"time"

	"github.com/quorate/quorate/pkg/nodeagent/internal/poll"
)

// Stepped is a Fencer that a simulation drives, without goroutines or files.
type Stepped struct{ *Fencer }

// NewStepped returns a fencer that runs its attempts through spawn, and keeps its history in file.
func NewStepped(cfg Config, spawn func(func()), file *[]byte) (Stepped, error) {
	f := New(cfg)
	f.spawn = spawn
	f.write = func(h history) (err error) {
		*file, err = json.Marshal(h)
		return err
	}
	var stored history
	if *file != nil {
		if err := json.Unmarshal(*file, &stored); err != nil {
			return Stepped{}, err
		}
	}
	f.resume(&stored)
	return Stepped{f}, nil
}

// Step decides once, and returns when to decide again.
func (s Stepped) Step(ctx context.Context) time.Duration { return s.pass(ctx) }

// StepLevels checks the fence devices once, and returns when to check them again.
func (s Stepped) StepLevels(ctx context.Context) time.Duration { return s.refreshLevels(ctx) }

// Woken reports which of the two steps were requested since the last call.
func (s Stepped) Woken() (step, levels bool) { return poll.Consume(s.wake), poll.Consume(s.recheck) }
