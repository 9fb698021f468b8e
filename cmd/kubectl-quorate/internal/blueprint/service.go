package blueprint

import (
	"path"
	"slices"

	"github.com/kballard/go-shellquote"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/version"
)

// serviceFailureThreshold keeps a server that is only busy from being restarted.
const serviceFailureThreshold = 3

func serviceWizard() *Wizard {
	service := Section{Title: "Service", Fields: []Field{unitField(), {
		Name: "config", Label: "Configuration files", Type: Lines, Example: "/etc/nginx", paths: []string{"spec.checkpoints"},
		Hint: "A file or directory that follows the service to the other hosts. The first owner's version is used.",
	}}}
	health := healthSection()
	health.Fields = append(health.Fields, Field{
		Name: "health-command", Label: "Command", Example: "/usr/bin/redis-cli ping",
		Hint:  "A command that must succeed on the owner, as root. Quote as in a shell; nothing is expanded.",
		When:  &Condition{Text: "without a health check port", holds: func(f *Form) bool { return !f.Typed("health-port") }},
		paths: []string{"spec.health.looksAlive.exec"},
	})
	return &Wizard{
		Kind: "service", Title: "systemd service",
		Summary:  "A systemd unit that runs on one host at a time, with its disk and address.",
		Examples: []string{"front --unit nginx.service --address 10.77.2.153 --health-port 80 --health-path /"},
		Sections: []Section{
			groupSection("my-service", v1alpha1.GroupModeFailover), service,
			addressSection(nil, false), diskSection(nil), health, dnsSection(), placementSection(),
		},
		build: func(d *draft) {
			d.addServer()
			d.addService()
		},
	}
}

var unitSuffixes = []string{
	".service", ".socket", ".target", ".timer", ".path", ".mount", ".automount", ".swap", ".device", ".slice", ".scope",
}

// Service returns the full name of the form's unit, and the mount path of its disk.
func (f *Form) Service() (unit, mountPath string) {
	unit = f.get("unit")
	if unit != "" && !slices.Contains(unitSuffixes, path.Ext(unit)) {
		unit += ".service"
	}
	return unit, f.get("mount-path")
}

func (d *draft) addService() {
	unit, _ := d.Service()
	d.prepare("Install " + unit + " on every host. " +
		"If it is running, Quorate restarts it on the group's owner and stops it on the other hosts.")
	parameters := v1alpha1.ResourceParameters{GenericService: &v1alpha1.GenericService{Unit: unit}}
	r := d.addResource("service", v1alpha1.TypeGenericService, parameters, d.foundation()...)
	r.Spec.Health = d.serviceHealth()
	for _, file := range d.lines("config") {
		r.Spec.Checkpoints = append(r.Spec.Checkpoints, v1alpha1.Checkpoint{Path: path.Clean(file)})
	}
}

// ServiceHealth returns the probe that the form asks for, and the errors in those fields.
func (f *Form) ServiceHealth() (*v1alpha1.Health, []Problem) {
	d := &draft{Form: f}
	health := d.serviceHealth()
	return health, d.Errors
}

func (d *draft) serviceHealth() *v1alpha1.Health {
	probe := d.probe()
	if line := d.get("health-command"); line != "" {
		words, err := shellquote.Split(line)
		if err != nil {
			d.fail("health-command", "%v: close the quotation, or escape the character with a backslash", err)
		}
		probe = &v1alpha1.Probe{Exec: &v1alpha1.ExecProbe{Command: words}}
	}
	if probe == nil {
		return nil
	}
	health := &v1alpha1.Health{LooksAlive: probe}
	if probe.HTTP == nil && d.objects.FunctionalLevel() >= version.Level4 {
		health.FailureThreshold = serviceFailureThreshold
		if probe.TCP != nil {
			probe.TCP.AwaitReply = true
		}
	}
	return health
}
