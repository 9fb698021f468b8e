package keepalived

import (
	"cmp"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/keepalived/conf"
	"github.com/quorate/quorate/internal/importer/mail"
	"github.com/quorate/quorate/internal/importer/report"
	"github.com/quorate/quorate/internal/manual"
)

const maxReceivers = 8

// usesMail reports whether a block switches mail on. Many files have the sample's addresses, but never use them.
func usesMail(s *conf.Statement) bool {
	off := slices.Contains([]string{"false", "off", "no"}, argument(s, 0))
	return strings.HasPrefix(s.Keyword, "smtp_alert") && !off || slices.ContainsFunc(s.Block, usesMail)
}

// readMail turns the mail settings of global_defs into a receiver. Hosts with equal settings share one.
func (im *importer) readMail(h *host, global *conf.Statement) {
	if !usesMail(h.root) {
		return
	}
	server := im.one(global, 2, "smtp_server")
	if server == nil {
		return
	}
	var to []string
	for _, entry := range im.items(global, "notification_email") {
		to = append(append(to, entry.Keyword), entry.Args...)
	}
	from := cmp.Or(im.word(global, "notification_email_from"), "root")
	settings := mail.Receiver(net.JoinHostPort(argument(server, 0), cmp.Or(argument(server, 1), "25")), from, to)
	same := func(r v1alpha1.AlertReceiver) bool {
		return r.Mail.Server == settings.Server && slices.Equal(r.Mail.To, settings.To)
	}
	switch {
	case settings != nil && slices.ContainsFunc(im.receivers, same):
		if shared := im.receivers[slices.IndexFunc(im.receivers, same)].Mail; shared.From != settings.From {
			im.add(report.Changed, server, "", "host %s sends mail from %s like the others, not from %s", h.Name, shared.From, settings.From)
		}
	case settings == nil || len(im.receivers) == maxReceivers:
		im.add(report.NotImported, server, manual.Commands("use kubectl quorate alerts add"),
			"the mail settings need a server and 1 to 16 plain addresses")
	default:
		name := "mail-" + strconv.Itoa(len(im.receivers)+1)
		im.receivers = append(im.receivers, v1alpha1.AlertReceiver{Name: name, Mail: settings})
		im.add(report.Changed, server, manual.Commands("run kubectl quorate alerts test"),
			"receiver %s gets the failovers and problems of the whole cluster, from %s", name, settings.From)
	}
}
