package libvirtd

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/beevik/etree"
	"github.com/digitalocean/go-libvirt"
)

// Errors of Fits.
var (
	ErrUnsupportedMachine = errors.New("the host cannot run the machine type")
	ErrUnfitCPU           = errors.New("the host cannot provide the CPU")
)

// Hardware is what a guest needs from QEMU and the processor.
type Hardware struct {
	Hypervisor, Emulator, Architecture, Machine string
	// CPU is the domain's <cpu> element, and Model the model that it names. Both may be empty.
	CPU, Model string
}

// Fits returns nil if this host can run a guest with the hardware.
func (c *Client) Fits(ctx context.Context, h Hardware) error {
	emulator, architecture := optional(h.Emulator), optional(h.Architecture)
	machine, hypervisor := optional(h.Machine), optional(h.Hypervisor)
	return c.session(ctx, func(l *libvirt.Libvirt) error {
		capabilities, err := l.ConnectGetDomainCapabilities(emulator, architecture, machine, hypervisor, 0)
		if _, refused := errors.AsType[libvirt.Error](err); refused {
			return fmt.Errorf("%w %s with %s: %w", ErrUnsupportedMachine, h.Machine, h.Hypervisor, err)
		}
		if err != nil || h.CPU == "" {
			return err
		}
		// libvirt's definition of a model can have features that QEMU leaves out, such as svm in qemu64. So QEMU's own
		// verdict counts, unless the domain adds features.
		if !strings.Contains(h.CPU, "<feature") && isUsable(capabilities, h.Model) {
			return nil
		}
		explain := uint32(libvirt.ConnectCompareCPUFailIncompatible)
		_, err = l.ConnectCompareHypervisorCPU(emulator, architecture, machine, hypervisor, h.CPU, explain)
		if _, refused := errors.AsType[libvirt.Error](err); refused {
			return fmt.Errorf("%w %s: %w", ErrUnfitCPU, h.Model, err)
		}
		return err
	})
}

func isUsable(capabilities, model string) bool {
	for _, e := range findAll(capabilities, "domainCapabilities/cpu/mode[@name='custom']/model[@usable='yes']") {
		if e.Text() == model {
			return true
		}
	}
	return false
}

// User returns the ids with which QEMU runs.
func (c *Client) User(ctx context.Context) (uid, gid int, err error) {
	err = c.session(ctx, func(l *libvirt.Libvirt) error {
		capabilities, err := l.ConnectGetCapabilities()
		if err != nil {
			return err
		}
		labels := findAll(capabilities, "capabilities/host/secmodel[model='dac']/baselabel")
		if len(labels) == 0 {
			return nil // libvirt does not change the user
		}
		if _, err := fmt.Sscanf(labels[0].Text(), "+%d:+%d", &uid, &gid); err != nil {
			return fmt.Errorf("reading QEMU's user %q from libvirt: %w", labels[0].Text(), err)
		}
		return nil
	})
	return uid, gid, err
}

func findAll(xml, path string) []*etree.Element {
	document := etree.NewDocument()
	if document.ReadFromString(xml) != nil {
		return nil
	}
	return document.FindElements(path)
}
