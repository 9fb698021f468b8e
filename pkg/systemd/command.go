package systemd

// Command is one command line of a service. systemd has expanded its specifiers, but not its variables.
type Command struct {
	// Setting is the name of the setting, such as ExecStart.
	Setting string
	// Path is the program. Args starts with the name under which it runs.
	Path string
	Args []string
	// Flags are systemd's names for the prefixes of the line, such as ignore-failure for "-".
	Flags []string
}

// commandsOf reads all command lines of a service, each setting in the order of its lines.
func commandsOf(p map[string]any) []Command {
	var all []Command
	for _, setting := range []string{"ExecCondition", "ExecStartPre", "ExecStart", "ExecStartPost", "ExecReload", "ExecStop", "ExecStopPost"} {
		for _, fields := range read[[][]any](p, setting+"Ex") {
			if len(fields) < 3 {
				continue
			}
			c := Command{Setting: setting}
			c.Path, _ = fields[0].(string)
			c.Args, _ = fields[1].([]string)
			c.Flags, _ = fields[2].([]string)
			all = append(all, c)
		}
	}
	return all
}
