// Package secret recognises passwords in the command lines that the importers read.
package secret

import "regexp"

// credential matches the usual ways of passing a password on a command line.
var credential = regexp.MustCompile(`(?i:(pass(word|wd)?|pwd|_pw|secret|token|api[-_]?key|auth(orization)?|credentials?)["']?\s*[=:]` +
	`|\s--?[\w-]*(pass(word|wd)?|pwd|secret|token|key|auth)\s|\bbearer\s|\bsshpass\b)` +
	`|://[^/\s]*@|\s(-[a-zA-Z]*[uU]|--user)[\s=]*\S+[:%]\S|\b(mysql|mariadb)\w*\s(.*\s)?-p\S|\b(redis|valkey)-cli\s(.*\s)?-a\s` +
	`|\bldap\w+\s(.*\s)?-w|\b(ipmitool|mosquitto_\w+|sqlcmd)\s(.*\s)?-P|\bsnmp\w+\s(.*\s)?-[cAX]|\bmongo\w*\s(.*\s)?-p`)

// socatAddress matches socat's options -u and -U with the type of the next address, which resembles -u USER:PASSWORD.
var socatAddress = regexp.MustCompile(`\s-[uU]\s+((?i:(tcp|udp|sctp)[46]?(-\w+)?|(unix|abstract|openssl)-\w+)|G?OPEN|FILE|PIPE|EXEC):`)

// InCommand reports whether a command line, or a part of one, seems to contain a password. Some options, such as mysql's -p, count
// only after the name of their program.
func InCommand(line string) bool {
	return credential.MatchString(socatAddress.ReplaceAllString(" "+line, " "))
}

// shortOption matches the options that credential accepts only after the name of a program.
var shortOption = regexp.MustCompile(`(^|\s)-[pawPcAX]`)

// InOptions reports whether the options of an unknown program may contain a password.
func InOptions(options string) bool { return shortOption.MatchString(options) }
