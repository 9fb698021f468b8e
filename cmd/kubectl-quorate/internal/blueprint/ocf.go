package blueprint

import (
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
)

func ocfWizard() *Wizard {
	return &Wizard{
		Kind: "ocf", Title: "OCF resource", build: buildOCF,
		Summary:  "A resource agent from Pacemaker that runs on one host at a time, with its disk and address.",
		Examples: []string{"trial --agent heartbeat/Dummy --parameter state=/run/trial.state"},
		Sections: []Section{
			groupSection("my-resource", v1alpha1.GroupModeFailover),
			{Title: "Agent", Fields: []Field{{
				Name: "agent", Label: "Agent", Example: "heartbeat/nginx", required: always, paths: []string{"spec.ocf"},
				Hint: "The resource agent, as PROVIDER/AGENT.",
			}, {
				Name: "parameter", Label: "Parameters", Type: Lines, Example: "configfile=/etc/nginx/nginx.conf", paths: []string{"spec.ocf.parameters"},
				Hint: "A parameter of the agent, as NAME=VALUE. The value is in the manifest.",
			}}},
			addressSection(nil, false), diskSection(nil), dnsSection(), placementSection(),
		},
	}
}

func buildOCF(d *draft) {
	d.addServer()
	provider, agent, found := strings.Cut(d.get("agent"), "/")
	if !found {
		d.fail("agent", "write %s", formats["agent"])
	}
	d.prepare("Install the agent, and the software that it manages, on every host.", "apt install resource-agents")
	ocf := &v1alpha1.OCF{Provider: provider, Agent: agent, Parameters: d.parameters()}
	d.addResource("ocf", v1alpha1.TypeOCF, v1alpha1.ResourceParameters{OCF: ocf}, d.foundation()...)
}
