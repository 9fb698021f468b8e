package lifecycletest

import (
	"fmt"

	"github.com/quorate/quorate/pkg/lifecycle"
)

func (w *World) pause(name string) error {
	serial := w.checked[name]
	for _, j := range w.jobs {
		if j.UID == name {
			serial = j.Serial
		}
	}
	if serial == 0 {
		return fmt.Errorf("%s has neither health checks nor a call under way", name)
	}
	w.step(lifecycle.Paused{UID: name, Serial: serial, Message: "as the scenario says"})
	w.settle()
	return nil
}

func (w *World) resume(name string) error {
	serial, ok := w.checked[name]
	if !ok {
		return fmt.Errorf("%s has no health checks", name)
	}
	w.step(lifecycle.Resumed{UID: name, Serial: serial})
	w.settle()
	return nil
}

func (w *World) reset() string {
	switch report := w.m.Report(); {
	case len(report.Overdue) > 0:
		return "now"
	case report.FenceAt > 0:
		return "at " + (report.FenceAt - begin).String()
	}
	return "never"
}
