package naming

import "regexp"

var interfaceName = regexp.MustCompile(`^\w[\w.-]{0,14}$`)

// IsInterface reports whether ipAddress.interface accepts a name.
func IsInterface(name string) bool { return interfaceName.MatchString(name) }
