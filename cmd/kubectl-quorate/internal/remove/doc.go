// Package remove implements `kubectl quorate delete`. The planning and the deletion are in package deletion.
package remove
