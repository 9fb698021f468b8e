// Package smbconf says which settings of an SMB share Samba can hold unchanged. smb.conf has no escape syntax, so text that
// Samba would interpret is refused. The manager's validation and the agent apply the same rules.
package smbconf

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

const (
	maxNameLength = 80
	// forbiddenInName are the characters that Windows refuses in a share name, and %, which Samba expands.
	forbiddenInName = `%/\[]:|<>+=;,?*"`
)

// reservedNames are the keys of the sections and shares to which Samba gives a meaning of its own.
var reservedNames = []string{"GLOBAL", "GLOBALS", "HOMES", "PRINTERS", "IPC$", "ADMIN$"}

// variable matches what Samba may expand in a value, such as %U or %$(HOME).
var variable = regexp.MustCompile(`%[A-Za-z$(]`)

// Key returns the form in which Samba compares share names: without case and without spaces.
func Key(name string) string { return strings.ToUpper(strings.ReplaceAll(name, " ", "")) }

// CheckName says why a share cannot have this name.
func CheckName(name string) error {
	if err := checkFileName(name, forbiddenInName); err != nil {
		return err
	}
	if slices.Contains(reservedNames, Key(name)) {
		return fmt.Errorf("%q is a reserved name in Samba: choose another", name)
	}
	return nil
}

func checkFileName(name, forbidden string) error {
	if name == "" || utf8.RuneCountInString(name) > maxNameLength {
		return fmt.Errorf("%q must have 1 to %d characters", name, maxNameLength)
	}
	if i := strings.IndexAny(name, forbidden); i >= 0 {
		return fmt.Errorf("%q contains %c, which an SMB name cannot contain: remove it", name, name[i])
	}
	return CheckValue(name)
}

// CheckValue says why Samba would not read text from smb.conf as it is written.
func CheckValue(text string) error {
	if err := checkLine(text); err != nil {
		return fmt.Errorf("%q %w", text, err)
	}
	switch {
	case variable.MatchString(text):
		return fmt.Errorf("%q contains %s, which Samba may expand as a variable: remove the %% or put a space after it", text, variable.FindString(text))
	case strings.HasSuffix(text, `\`):
		return fmt.Errorf("%q ends in a backslash, which continues the line in Samba's configuration: remove it", text)
	case strings.Contains(text, "  ") || strings.Trim(text, " ") != text:
		return fmt.Errorf("%q has leading, trailing or repeated spaces, which Samba drops: remove them", text)
	case strings.Trim(text, `"`) != text && !strings.Contains(strings.Trim(text, `"`), `"`):
		return fmt.Errorf("%q has quotes only at its ends, which Samba drops: remove them", text)
	}
	return nil
}

// checkLine never quotes the text, which may be a password.
func checkLine(text string) error {
	if !utf8.ValidString(text) {
		return errors.New("is not valid UTF-8")
	}
	if strings.ContainsFunc(text, unicode.IsControl) {
		return errors.New("contains a line break or another control character: remove it")
	}
	return nil
}
