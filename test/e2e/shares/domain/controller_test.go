package domain

import (
	"context"
	"fmt"

	"github.com/quorate/quorate/test/internal/domaincontroller"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

const (
	realm    = domaincontroller.Realm
	password = domaincontroller.Password
	conf     = domaincontroller.Config
)

var startController, silenceController = domaincontroller.Start, domaincontroller.Silence

// logOn gets a user new Kerberos credentials, without a ticket for the file server.
func logOn(c *e2etest.Test, user string) {
	c.Helper()
	c.Host(lab.Client).Run(`echo "$2" | KRB5_CONFIG=/run/krb5.conf KRB5CCNAME=/run/tickets-$1 kinit "$1"`, user, password)
}

// kerberos runs a command of smbclient with the user's tickets, and without a password.
func kerberos(ctx context.Context, user, share, command string) (string, error) {
	out, err := bed.Exec(ctx, lab.Client, "env", "KRB5_CONFIG=/run/krb5.conf", "KRB5CCNAME=/run/tickets-"+user,
		"smbclient", "//"+files.Name+"."+realm+"/"+share, "-I", files.Address, "-p", "445", "-s", "/dev/null", "--use-kerberos=required", "-N", "-c", command)
	if err != nil {
		return out, fmt.Errorf("%w: %s", err, out)
	}
	return out, nil
}
