package create

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/adoption"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/blueprint"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/operation"
	"github.com/quorate/quorate/pkg/snapshot"
)

// planAdoption finds out whether the new service has data or configuration on this host that it must start with.
func (o *options) planAdoption(c *cobra.Command, objects *snapshot.Objects, plan *operation.Plan) error {
	if o.guest != nil && o.Live() {
		return o.planMachineAdoption(c, objects, plan)
	}
	if o.wizard.Kind != "service" || !o.Live() {
		return nil
	}
	service, err := adoption.Plan(c.Context(), objects, plan.Created(), o.digest())
	if service == nil {
		return err
	}
	if !o.wait {
		return errors.New("flag --wait=false: the command has to stay until it has taken over this host's files")
	}
	o.adoption = service
	o.alsoDoes += service.Describe()
	return nil
}

// digest identifies the values of the command, apart from the probe and the namespace, which may be a default.
func (o *options) digest() string {
	sum := sha256.New()
	for field := range o.wizard.Fields() {
		mayChange := field.Name == blueprint.NamespaceField || strings.HasPrefix(field.Name, "health-") ||
			field.Type == blueprint.Document // libvirt no longer has an adopted domain's
		if values := o.values[field.Name]; len(values) > 0 && !mayChange {
			_, _ = fmt.Fprintf(sum, "%s=%q", field.Name, values)
		}
	}
	return hex.EncodeToString(sum.Sum(nil)[:8])
}

func (o *options) session(c *cobra.Command, api client.Client) adoption.Session {
	s := adoption.Session{API: api, Read: o.ReadLive, Out: c.ErrOrStderr(), Timeout: o.timeout}
	if o.forPeople() {
		s.Out = c.OutOrStdout()
	}
	return s
}

// unfinishedAdoption returns the group that an interrupted run of this command has left, or nil.
func (o *options) unfinishedAdoption(objects *snapshot.Objects) *v1alpha1.ResourceGroup {
	if o.wizard.Kind != "service" && o.adopt == "" || o.dryRun != "" {
		return nil
	}
	for _, g := range objects.Groups {
		inNamespace := o.Namespace == "" || o.Namespace == g.Namespace
		if inNamespace && slices.Contains(o.values[blueprint.NameField], g.Name) && adoption.Unfinished(g) {
			return g
		}
	}
	return nil
}

func (o *options) resumeAdoption(c *cobra.Command, objects *snapshot.Objects, g *v1alpha1.ResourceGroup) error {
	resume := o.resumeService
	if o.adopt != "" {
		resume = o.resumeMachine
	}
	if done, err := resume(c, objects, g); done || err != nil {
		return err
	}
	objects, err := o.readCluster(c)
	if err != nil {
		return err
	}
	return o.create(c, objects)
}

// resumeService continues an interrupted adoption, and reports whether that has completed it.
func (o *options) resumeService(c *cobra.Command, objects *snapshot.Objects, g *v1alpha1.ResourceGroup) (bool, error) {
	unfinished, err := adoption.Resume(objects, g, o.digest())
	if err != nil {
		return false, cli.BadInput(err)
	}
	// Others may edit the group, so its record alone must not choose what root stops and copies.
	form := o.fill(objects)
	unit, directory := form.Service()
	if !unfinished.Concerns(unit, directory) {
		return false, cli.BadInput(fmt.Errorf("the unfinished creation of %s is for another unit or directory", g.Name))
	}
	var problems []blueprint.Problem
	unfinished.Health, problems = form.ServiceHealth()
	if err := inputErrors(form, &blueprint.Result{Errors: problems}); err != nil {
		return false, cli.BadInput(err)
	}
	api, err := o.Client()
	if err != nil {
		return false, err
	}
	return unfinished.Continue(c.Context(), o.session(c, api))
}
