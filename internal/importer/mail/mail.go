// Package mail builds the mail receivers of imported clusters.
package mail

import (
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
)

var (
	address = regexp.MustCompile(`^[-+.\w]{1,64}(@[-.A-Za-z0-9]{1,180})?$`)
	server  = regexp.MustCompile(`^([-.A-Za-z0-9]{1,250}|\[[0-9A-Fa-f:.]{2,45}\]):[0-9]{1,5}$`)
)

const maxRecipients = 16

// Receiver returns a receiver that sends without TLS, as keepalived and sendmail on the same host do. It returns nil if
// the API would refuse the values. A local user's name gets the domain localhost.
func Receiver(hostPort, from string, to []string) *v1alpha1.MailReceiver {
	all := append([]string{from}, to...)
	for i, name := range all {
		if !address.MatchString(name) {
			return nil
		}
		if !strings.Contains(name, "@") {
			all[i] += "@localhost"
		}
	}
	to = slices.Compact(slices.Sorted(slices.Values(all[1:])))
	if len(to) == 0 || len(to) > maxRecipients || !server.MatchString(hostPort) {
		return nil
	}
	return &v1alpha1.MailReceiver{Server: hostPort, TLS: v1alpha1.MailNoTLS, From: all[0], To: to}
}
