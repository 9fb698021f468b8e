package adoption

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/await"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/operation"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/snapshot"
)

const (
	// pressInterval repeats the request to shut down, which a guest misses while it boots.
	pressInterval = 5 * time.Second
	// scanTime covers two of the agent's scans of its host.
	scanTime = 12 * time.Second
)

// Run creates the plan's objects, and returns when the guest runs in its group.
func (m *Machine) Run(ctx context.Context, s Session, plan *operation.Plan) error {
	return m.run(ctx, s, plan, m)
}

// Continue completes an interrupted adoption. One that had changed nothing is removed instead, and is not done.
func (m *Machine) Continue(ctx context.Context, s Session) (done bool, err error) {
	return m.resume(ctx, s, m)
}

// stage keeps the machine offline, and also the disks that the guest still uses: if the group started on another host,
// its reservation would cut the guest off.
func (m *Machine) stage(objects []client.Object) {
	for _, object := range objects {
		switch o := object.(type) {
		case *v1alpha1.ResourceGroup:
			m.annotate(o)
		case *v1alpha1.Resource:
			if o.Spec.VirtualMachine != nil {
				o.Spec.DesiredState = v1alpha1.DesiredOffline
			}
		}
	}
	for _, disk := range m.disks {
		if disk.inPlace {
			disk.resource.Spec.DesiredState = v1alpha1.DesiredOffline
		}
	}
}

// check finds all reasons to refuse while the guest still runs.
func (m *Machine) check(ctx context.Context) (phase, error) {
	m.say("Starting the group on %s, without the guest.", m.Node)
	created := time.Now()
	if err := m.awaitHere(ctx); err != nil {
		return "", err
	}
	if err := m.checkDisks(ctx, true); err != nil {
		return "", err
	}
	return copying, m.checkHost(ctx, created)
}

// checkHost refuses a machine that could not boot here, for example with a misspelt CPU model. The agent reports
// only problems, so the lack of one counts once it has had the time to scan.
func (m *Machine) checkHost(ctx context.Context, created time.Time) error {
	m.say("Checking that %s can run the machine.", m.Node)
	return m.await(ctx, scanTime, func(v *view) (string, error) {
		node := v.Node(m.Node)
		if node == nil || node.Status.Agent == nil {
			return "", fmt.Errorf("the agent of %s has not reported", m.Node)
		}
		for _, r := range v.resources {
			if lack := snapshot.CannotRun(node.Status.Agent, r); lack != nil {
				return "", fmt.Errorf("%s cannot run %s: %s", m.Node, r.Name, lack.Message)
			}
		}
		if time.Since(created) < scanTime {
			return "the agent has not checked the machine", nil
		}
		return "", nil
	})
}

func (m *Machine) checkDisks(ctx context.Context, mustBeBlank bool) error {
	for _, disk := range m.disks {
		if disk.inPlace {
			continue
		}
		size, err := m.hypervisor.imageSize(ctx, disk.image)
		if err != nil {
			return err
		}
		if err := m.hypervisor.checkRoom(disk.to, size, mustBeBlank); err != nil {
			return err
		}
	}
	return nil
}

// finish runs the phases from the given one. Each is recorded before it begins, and can be repeated.
func (m *Machine) finish(ctx context.Context, from phase) error {
	err := m.takeOver(ctx, from)
	if err == nil {
		err = m.enter(ctx, starting, m.start)
	}
	return explainFailure(ctx, err, manual.URL+"resources/virtual-machines.md#if-the-adoption-fails")
}

// takeOver ends with the data on the group's disks, and without libvirt's definition.
//
// Removing the definition commits the copy. Until then the guest may have run on its images again, so every attempt
// copies all of them. Afterwards the disks may have newer data, so nothing is copied, even for a new definition.
func (m *Machine) takeOver(ctx context.Context, from phase) error {
	state, err := m.hypervisor.state(ctx, m.Domain)
	switch {
	case err != nil:
		return err
	case from == starting && state.defined:
		return fmt.Errorf("libvirt has a definition of %s again, which could start a second copy: "+
			"remove it with virsh undefine --keep-nvram --keep-tpm, or delete the group", m.Domain)
	case from == undefining && !state.defined && state.running:
		return fmt.Errorf("%s still runs on its original disks, without a definition, so the copy is out of date: "+
			"define it again with virsh dumpxml and virsh define", m.Domain)
	case from == starting, from == undefining && !state.defined:
		return nil
	}
	if err := m.checkStaged(ctx); err != nil {
		return err
	}
	err = m.enter(ctx, copying, m.copyGuest)
	if err == nil {
		err = m.enter(ctx, undefining, m.undefine)
	}
	if err != nil {
		return errors.Join(err, m.restore(context.WithoutCancel(ctx), state))
	}
	return nil
}

func (m *Machine) copyGuest(ctx context.Context) error {
	if err := m.prepareCopy(ctx); err != nil {
		return err
	}
	// With autostart, a reboot of the host would run the guest beside the cluster's copy.
	if err := m.hypervisor.virsh(ctx, "autostart", m.Domain, "--disable"); err != nil {
		return err
	}
	if err := m.shutDown(ctx); err != nil {
		return err
	}
	for _, disk := range m.disks {
		if disk.inPlace {
			continue
		}
		m.say("Copying %s to %s.", disk.path, disk.to.Path)
		if err := m.hypervisor.copyImage(ctx, disk.image, disk.to); err != nil {
			return err
		}
	}
	m.say("Keeping libvirt's definition and the firmware's state: see `quorate-agent kept list`.")
	return m.hypervisor.keep(ctx, m.Domain, m.group.String(), m.guest.domain.StatePaths())
}

// prepareCopy reads the domain and the group again, because either may have changed since an earlier attempt.
func (m *Machine) prepareCopy(ctx context.Context) (err error) {
	if m.guest, err = readGuest(ctx, m.hypervisor, m.Domain); err != nil {
		return err
	}
	if err := m.awaitHere(ctx); err != nil {
		return err
	}
	v, err := m.read(ctx)
	if err != nil {
		return err
	}
	for _, r := range v.resources {
		if r.Spec.VirtualMachine != nil && r.Spec.DesiredState != v1alpha1.DesiredOffline {
			return fmt.Errorf("%s was brought online before its disks were complete: take it offline", r.Name)
		}
	}
	if err := m.matchDisks(v.resources); err != nil {
		return err
	}
	return m.checkDisks(ctx, false)
}

// shutDown never powers the guest off, because that could damage the only copy of its data.
func (m *Machine) shutDown(ctx context.Context) error {
	var pressed time.Time
	for began := time.Now(); ; {
		state, err := m.hypervisor.state(ctx, m.Domain)
		if err != nil {
			return err
		}
		if !state.running {
			return state.refusal(m.Domain)
		}
		if pressed.IsZero() {
			m.say("Shutting %s down.", m.Domain)
		}
		var refusal error
		if time.Since(pressed) > pressInterval {
			pressed = time.Now()
			refusal = m.hypervisor.virsh(ctx, "shutdown", m.Domain) // it also fails if the guest has just stopped
		}
		if time.Since(began) > m.Timeout {
			return errors.Join(refusal, fmt.Errorf("%s has not shut down within %s: shut it down from inside, "+
				"or raise --timeout", m.Domain, m.Timeout))
		}
		if err := tick.Sleep(ctx, pollInterval); err != nil {
			return err
		}
	}
}

func (m *Machine) undefine(ctx context.Context) error {
	state, err := m.hypervisor.state(ctx, m.Domain)
	if err != nil {
		return err
	}
	if state.running {
		return fmt.Errorf("%s was started during the copy: stop the program that starts it", m.Domain)
	}
	flags := []string{"--keep-nvram"}
	if m.guest.domain.HasTPM() {
		flags = append(flags, "--keep-tpm")
	}
	return m.hypervisor.virsh(ctx, "undefine", m.Domain, flags...)
}

// restore returns a domain that is still defined to the state that it had before this attempt.
func (m *Machine) restore(ctx context.Context, before guestState) error {
	now, err := m.hypervisor.state(ctx, m.Domain)
	if err != nil || !now.defined {
		return err
	}
	if m.Phase == undefining {
		// The guest is about to change its images, so the record must no longer call the copy complete.
		m.Phase = copying
		limited, cancel := context.WithTimeout(ctx, await.CleanupTimeout)
		defer cancel()
		err = m.editGroup(limited, m.annotate)
	}
	if before.autostart && !now.autostart {
		err = errors.Join(err, m.hypervisor.virsh(ctx, "autostart", m.Domain))
	}
	if before.running && !now.running {
		m.say("Starting %s on its original disks.", m.Domain)
		err = errors.Join(err, m.hypervisor.virsh(ctx, "start", m.Domain))
	}
	return err
}

// start boots the guest on this host, whose UEFI variables and TPM state become the first checkpoint.
func (m *Machine) start(ctx context.Context) error {
	isFailed := func(r *v1alpha1.Resource) bool { return r.Status.State == v1alpha1.ResourceFailed }
	err := m.editResources(ctx, func(v *view, spec *v1alpha1.ResourceSpec) {
		if spec.VirtualMachine != nil && slices.ContainsFunc(v.resources, isFailed) {
			spec.DesiredState = v1alpha1.DesiredOffline // a repeated command tries again
		}
	})
	if err == nil {
		err = m.awaitHere(ctx)
	}
	if err != nil {
		return err
	}
	m.say("Starting %s in the group.", m.Domain)
	online := func(_ *view, spec *v1alpha1.ResourceSpec) { spec.DesiredState = v1alpha1.DesiredOnline }
	if err := m.editResources(ctx, online); err != nil {
		return err
	}
	if err := m.awaitHere(ctx); err != nil {
		return err
	}
	return m.conclude(ctx)
}
