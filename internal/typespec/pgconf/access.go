package pgconf

import (
	"errors"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/quorate/quorate/api/v1alpha1"
)

var (
	connectionTypes = []string{"host", "hostssl", "hostnossl", "hostgssenc", "hostnogssenc"}
	methods         = []string{"scram-sha-256", "md5", "password", "cert", "ldap", "gss", "pam", "radius", "ident", "trust", "reject"}
	// tlsParameters follow from the field tls.
	tlsParameters = []string{"ssl", "ssl_cert_file", "ssl_key_file", "ssl_ca_file"}
	// ruleField matches a comment, or a field of pg_hba.conf. A list continues after a comma and blanks.
	ruleField = regexp.MustCompile(`#.*|(?:"[^"]*"|,[ \t]*|[^ \t#])+`)
	// fileReference matches a field that includes a file.
	fileReference = regexp.MustCompile(`(^|,)[ \t]*@`)
	// mapOption could only name Quorate's own map, which turns root into the superuser.
	mapOption = regexp.MustCompile(`(^|,)[ \t]*map=`)
)

// CheckAccess is like Check, for the access rules and TLS. It is separate because an agent goes on with its last valid ones.
func CheckAccess(spec *v1alpha1.PostgreSQL) (field string, err error) {
	for i, rule := range spec.AccessRules {
		if err := checkRule(rule); err != nil {
			return fmt.Sprintf("accessRules[%d]", i), err
		}
	}
	for i, p := range spec.Parameters {
		if spec.TLS != nil && slices.Contains(tlsParameters, strings.ToLower(p.Name)) {
			return fmt.Sprintf("parameters[%d]", i), fmt.Errorf("the field tls sets %q: remove the parameter", p.Name)
		}
	}
	return "", nil
}

// checkRule ensures that a rule is one line that depends on no other file, and finds common errors. PostgreSQL checks the rest.
func checkRule(rule string) error {
	hasControl := strings.ContainsFunc(rule, func(r rune) bool { return r != '\t' && unicode.IsControl(r) })
	if hasControl || strings.HasSuffix(rule, `\`) {
		return errors.New("a rule must be one line, without a backslash at its end")
	}
	fields := fieldsOf(rule)
	for _, f := range fields {
		switch {
		case strings.Count(f, `"`)%2 != 0:
			return errors.New("a quotation mark is not closed")
		case fileReference.MatchString(f):
			return errors.New("a rule cannot include a file with @: list the names")
		case mapOption.MatchString(strings.ReplaceAll(f, `"`, "")):
			return errors.New("user name maps are not supported: give the role the name that the client authenticates with")
		}
	}
	if len(fields) < 5 || !slices.Contains(connectionTypes, fields[0]) {
		return fmt.Errorf("write TYPE DATABASE USER ADDRESS METHOD [OPTIONS], where TYPE is one of %s", strings.Join(connectionTypes, ", "))
	}
	return checkAddressAndMethod(fields[3], fields[4:])
}

func checkAddressAndMethod(address string, rest []string) error {
	valid := true // a host name or a keyword
	if _, err := netip.ParseAddr(address); err == nil {
		_, err = netip.ParseAddr(rest[0]) // the netmask
		rest = rest[1:]
		valid = err == nil && len(rest) > 0
	} else if strings.Contains(address, "/") {
		prefix, err := netip.ParsePrefix(address)
		valid = err == nil && prefix == prefix.Masked()
	}
	if !valid {
		return fmt.Errorf("%q is not a CIDR: write a network such as 192.168.7.0/24, or 192.168.7.5/32 for one host", address)
	}
	if !slices.Contains(methods, rest[0]) {
		return fmt.Errorf("%q is not an authentication method: use one of %s", rest[0], strings.Join(methods, ", "))
	}
	return nil
}

func fieldsOf(rule string) []string {
	return slices.DeleteFunc(ruleField.FindAllString(rule, -1), func(f string) bool { return f[0] == '#' })
}

// ClientRule returns the line of pg_hba.conf for an entry of the field clients.
func ClientRule(client string) string { return "host all all " + client + " scram-sha-256" }

// CheckLockOut names the first rule or client that cannot log in, because an earlier rule rejects all connections from its
// addresses, and none admits them before that. PostgreSQL accepts such a file, and uses the first line that matches.
func CheckLockOut(spec *v1alpha1.PostgreSQL) error {
	rules := slices.Clone(spec.AccessRules)
	for _, client := range spec.Clients {
		rules = append(rules, ClientRule(client))
	}

	var admitted, rejected []string
	for _, rule := range rules {
		f := fieldsOf(rule)
		switch {
		case len(f) < 5, f[1] == "replication": // the database "all" does not include replication
		case !slices.Contains(f[4:], "reject"):
			coversRule := func(network string) bool { return covers(network, f[3]) }
			if i := slices.IndexFunc(rejected, coversRule); i >= 0 && !slices.ContainsFunc(admitted, coversRule) {
				return fmt.Errorf("%s cannot log in, because an earlier line of postgreSQL.accessRules rejects every connection from %s", f[3], rejected[i])
			}
			admitted = append(admitted, f[3])
		case f[0] == "host" && f[1] == "all" && f[2] == "all":
			rejected = append(rejected, f[3])
		}
	}
	return nil
}

// covers reports whether one address of a rule is known to include another.
func covers(outer, inner string) bool {
	if outer == "all" || outer == inner {
		return true
	}
	a, errOuter := netip.ParsePrefix(outer)
	b, errInner := netip.ParsePrefix(inner)
	return errOuter == nil && errInner == nil && a.Bits() <= b.Bits() && a.Contains(b.Addr())
}
