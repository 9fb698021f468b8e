package pacemaker

import (
	"cmp"
	"regexp"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/internal/importer/secret"
)

// hidden replaces a secret in the report.
const hidden = "***"

// externalSecret is the value that cibsecret leaves in the CIB.
const externalSecret = "lrm://"

var (
	secretName = regexp.MustCompile(`(?i)passw|passphrase|pwd|secret|token|community|credential|hexadecimal_kg|` +
		`(api|access|auth|private)[_-]?key|(^|[_-])(pass|pw|key)$|.pass$`)
	// secretValue matches a credential among other text: in mount options, a command line or a URL.
	secretValue = regexp.MustCompile(`(?i)(passw(or)?d|passphrase|\bpass|pwd|secret|token|(api|access|auth)[_-]?key)\w*\s*[=:]\s*\S|` +
		`(^|\s)--?[\w-]*(passw(or)?d|pass|secret|token|api-?key)\s+\S|://[^/\s]*:[^/\s]*@`)
)

// isSecret reports whether a setting is or contains a password, a key or a token.
func isSecret(name, value string) bool {
	return value == externalSecret || secretName.MatchString(name) || secretValue.MatchString(value) || secret.InCommand(value)
}

// hasSecret is isSecret for a primitive's parameter, which may hold the options of its agent's program or of binfile.
func (p *primitive) hasSecret(name, value string) bool {
	return isSecret(name, value) || strings.Contains(value, "-") && secret.InCommand(cmp.Or(p.params.value("binfile"), p.agent)+" "+value)
}

// isHidden reports whether the report must not show a value. The report does not know which program gets a list of options, so it hides
// those that would be a password for some program.
func isHidden(name, value string) bool {
	return isSecret(name, value) || secret.InOptions(value)
}

// addSecret adds a Secret with a primitive's credentials. allow names the documentation of the Role for it.
func (im *importer) addSecret(p *primitive, namespace, name string, data map[string]string, allow string) {
	im.result.Secrets = append(im.result.Secrets, &corev1.Secret{
		TypeMeta:   metav1.TypeMeta{APIVersion: "v1", Kind: "Secret"},
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name}, StringData: data,
	})
	im.report.add(Todo, p.at, "keep the manifest out of version control, or take the Secret out of it; allow agents to read it ("+allow+")",
		"the credentials of %s became Secret %s", p.id, name)
	for i := range p.params {
		if pair := &p.params[i]; pair.value == externalSecret {
			im.report.add(Todo, pair.at, "write the output of `cibsecret get` into Secret "+name,
				"the value of %s of %s is stored on the hosts, not in the CIB", plain(pair.name), p.id)
			im.hold(p, pair.at, "the value of its parameter %s is missing", plain(pair.name))
		}
	}
}
