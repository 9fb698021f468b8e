package lab

import (
	"fmt"
	"os"

	"github.com/quorate/quorate/test/lab/enter"
	"github.com/quorate/quorate/test/lab/keeper"
	"github.com/quorate/quorate/test/lab/network"
)

// Tap connects a new tap device to one of the lab's networks (hb, lan or mgmt), for a network card of an emulated guest. Guests on
// one network reach each other and the hosts. Closing the file removes the device.
func (l *Lab) Tap(name string) (tap *os.File, err error) {
	pid, err := keeper.DaemonPID(l.layout)
	if err != nil {
		return nil, fmt.Errorf("lab %s: %w", l.layout.Name, err)
	}
	err = enter.InNetwork(pid, func() (err error) {
		tap, err = network.Tap(name)
		return err
	})
	return tap, err
}
