package pacemaker

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/importer/script"
)

// commandParameter matches the names that agents give to parameters with a command or a script.
var commandParameter = regexp.MustCompile(`(?i)(^|_)(script|hook|cmd|command|userexit)$`)

// packagedProviders have agents that call Pacemaker only in some modes. Package ocfcatalog judges them.
var packagedProviders = []string{"heartbeat", "pacemaker", "linbit"}

// inspectScripts keeps the resources Offline whose scripts use Pacemaker.
func (im *importer) inspectScripts() {
	ordinary := &script.Inspector{Manager: script.Pacemaker, Read: im.opts.ReadScript}
	withStandIns := &script.Inspector{Manager: script.PacemakerWithStandIns, Read: im.opts.ReadScript}

	for p := range im.c.primitives() {
		if !p.imported() {
			continue
		}
		inspector := ordinary
		if p.parent.shape == promotable {
			inspector = withStandIns
		}

		for _, command := range p.commands() {
			for _, use := range im.inspect(inspector, p.at, command) {
				im.hold(p, p.at, "%s, which will no longer manage it", use)
			}
		}
	}
}

// inspectAlert reports an alert agent that uses Pacemaker. No resource depends on an alert, so nothing is kept Offline.
func (im *importer) inspectAlert(alert *element) {
	inspector := &script.Inspector{Manager: script.Pacemaker, Read: im.opts.ReadScript}
	for _, use := range im.inspect(inspector, alert, alert.get("path")) {
		im.report.add(Todo, alert, "change the agent, or remove its receiver from the Cluster", "%s", use)
	}
}

// inspect returns a command's uses of Pacemaker, and reports the files that could not be checked.
func (im *importer) inspect(inspector *script.Inspector, at *element, command string) (uses []string) {
	for _, f := range inspector.Inspect(command) {
		if f.UsesManager {
			uses = append(uses, f.What)
		} else {
			im.report.add(Severity(f.Severity), at, f.Do, "%s", f.What)
		}
	}
	return uses
}

// commands returns the user's own programs and command lines that a primitive runs on its host.
func (p *primitive) commands() []string {
	var commands []string
	switch {
	case p.is("docker", "podman", "rkt"):
		return nil // their commands run inside the container
	case p.class == "lsb":
		commands = append(commands, path.Join("/etc/init.d", path.Base(p.agent)))
	case p.class == "ocf" && !slices.Contains(packagedProviders, p.provider):
		commands = append(commands, path.Join("/usr/lib/ocf/resource.d", p.provider, p.agent))
	}

	for _, parameter := range p.params {
		switch {
		case parameter.name == "binfile":
			commands = append(commands, parameter.value+" "+p.params.value("cmdline_options"))
		case parameter.name == "monitor_scripts":
			commands = append(commands, strings.Fields(parameter.value)...)
		case commandParameter.MatchString(parameter.name):
			commands = append(commands, parameter.value)
		}
	}
	return commands
}
