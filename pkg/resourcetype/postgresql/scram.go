package postgresql

import (
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/sha256"
	"encoding/base64"
	"regexp"
	"strconv"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

// secretFormat limits the iterations to seven digits, because a role may store any secret for itself.
var secretFormat = regexp.MustCompile(`^SCRAM-SHA-256\$([1-9]\d{0,6}):([^$]+)\$(.+)$`)

// scramMatches reports whether setting the password would leave the role's login as it is.
func scramMatches(secret, password string) bool {
	if secret == password { // PostgreSQL stores a password that is already hashed as it is
		return secret != ""
	}
	parts := secretFormat.FindStringSubmatch(secret)
	if parts == nil {
		return false
	}
	iterations, _ := strconv.Atoi(parts[1])
	salt, err := base64.StdEncoding.DecodeString(parts[2])
	if err != nil {
		return false
	}
	if scramKeys(password, salt, iterations) == parts[3] {
		return true
	}
	// PostgreSQL hashes the normalized password, unless that has a character which SASLprep prohibits.
	normalized := norm.NFKC.String(strings.Map(mapCharacter, password))
	return normalized != password && scramKeys(normalized, salt, iterations) == parts[3]
}

// scramKeys returns "StoredKey:ServerKey", or "" if they cannot be derived.
func scramKeys(password string, salt []byte, iterations int) string {
	salted, err := pbkdf2.Key(sha256.New, password, salt, iterations, sha256.Size)
	if err != nil {
		return ""
	}
	sign := func(text string) []byte {
		mac := hmac.New(sha256.New, salted)
		mac.Write([]byte(text))
		return mac.Sum(nil)
	}
	stored := sha256.Sum256(sign("Client Key"))
	return base64.StdEncoding.EncodeToString(stored[:]) + ":" + base64.StdEncoding.EncodeToString(sign("Server Key"))
}

// mapCharacter is the mapping step of SASLprep (RFC 4013, section 2.1).
func mapCharacter(r rune) rune {
	switch {
	case unicode.Is(unicode.Zs, r), r == '\u200b':
		return ' '
	case strings.ContainsRune("\u00ad\u034f\u1806\u180b\u180c\u180d\u200c\u200d\u2060\ufeff", r), r >= '\ufe00' && r <= '\ufe0f':
		return -1
	}
	return r
}
