package pacemaker

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/importer/mail"
	"github.com/quorate/quorate/internal/importer/naming"
	"github.com/quorate/quorate/internal/manual"
)

const (
	maxReceivers      = 8
	maxAlertVariables = 16
)

var (
	// plainValue matches a file, a host or a mail address. A URL or any other text may hold a token.
	plainValue    = regexp.MustCompile(`^[-/.@\w]{0,250}(:\d{1,5})?$`)
	alertVariable = regexp.MustCompile(`^[a-z]\w{0,62}$`)
)

// addAlerts makes a receiver of each recipient of each alert.
func (im *importer) addAlerts(spec *v1alpha1.ClusterSpec) {
	var names naming.Set
	var receivers []v1alpha1.AlertReceiver
	for _, alerts := range im.c.root.all("alerts") {
		for _, e := range alerts.all("alert") {
			list := im.receiversOf(e)
			if list == nil || len(receivers)+len(list) > maxReceivers {
				im.omit(NotImported, e, manual.Commands("use kubectl quorate alerts add"),
					"the alert is disabled, has a value that may be secret, or exceeds the %d receivers of a cluster", maxReceivers)
				continue
			}
			for i := range list {
				list[i].Name = names.Take(e.id())
			}
			receivers = append(receivers, list...)
			how := "its agent runs as root, and gets each message as a node alert"
			if list[0].Mail != nil {
				how = "it needs a mail server on localhost:25 of each host"
			} else {
				im.inspectAlert(e)
			}
			im.omit(Changed, e, manual.Commands("run kubectl quorate alerts test"),
				"the alert became receiver %s, which gets all failovers and problems; %s", list[0].Name, how)
		}
	}
	if len(receivers) > 0 {
		spec.Alerts = &v1alpha1.Alerts{Receivers: receivers}
	}
}

// receiversOf returns nil unless the whole alert can be imported.
func (im *importer) receiversOf(alert *element) []v1alpha1.AlertReceiver {
	enabled := func(e *element) bool { return truth(im.c.pairs(e, "meta_attributes").value("enabled"), true) }
	recipients := alert.all("recipient")
	if len(recipients) == 0 {
		recipients = []*element{alert} // Pacemaker then calls the agent once
	}
	var list []v1alpha1.AlertReceiver
	for _, e := range recipients {
		if !enabled(alert) || !enabled(e) {
			continue
		}
		settings := im.c.pairs(e, "instance_attributes").under(im.c.pairs(alert, "instance_attributes"))
		var r v1alpha1.AlertReceiver
		if strings.HasPrefix(path.Base(alert.get("path")), "alert_smtp") {
			from := cmp.Or(settings.value("email_sender"), "root")
			r.Mail = mail.Receiver("localhost:25", from, []string{cmp.Or(e.get("value"), "root")})
		} else {
			r.Program = alertProgram(alert.get("path"), e.get("value"), settings)
		}
		if r.Mail == nil && r.Program == nil {
			return nil
		}
		list = append(list, r)
	}
	return list
}

func alertProgram(agent, recipient string, settings nvs) *v1alpha1.ProgramReceiver {
	p := &v1alpha1.ProgramReceiver{Path: agent, Env: []v1alpha1.NameValue{
		{Name: "CRM_alert_version", Value: "2.1.0"}, {Name: "CRM_alert_kind", Value: "node"},
		{Name: "CRM_alert_node", Value: "${cluster}"}, {Name: "CRM_alert_desc", Value: "${subject}"},
		{Name: "CRM_alert_recipient", Value: recipient},
	}}
	for _, s := range settings {
		if isHidden(s.name, s.value) || !alertVariable.MatchString(s.name) || !plainValue.MatchString(s.value) {
			return nil
		}
		if !slices.ContainsFunc(p.Env, func(v v1alpha1.NameValue) bool { return v.Name == s.name }) {
			p.Env = append(p.Env, v1alpha1.NameValue{Name: s.name, Value: settings.value(s.name)})
		}
	}
	named := recipient == "" || plainValue.MatchString(recipient) && strings.ContainsAny(recipient, "/.@")
	if !named || !path.IsAbs(agent) || !plainValue.MatchString(agent) || len(p.Env) > maxAlertVariables {
		return nil
	}
	return p
}
