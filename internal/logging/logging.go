// Package logging adds the level that logr lacks.
package logging

import (
	"github.com/go-logr/logr"
)

// WarningKey marks a line as a warning. The agent's log turns the mark into the line's level.
const WarningKey = "warning"

// Warn logs something that is no error of this program, but that an operator should see.
func Warn(log logr.Logger, message string, keysAndValues ...any) {
	log.Info(message, append(keysAndValues, WarningKey, true)...)
}
