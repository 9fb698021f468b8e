package proc

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"syscall"
)

// supervisor is the shell script that runs a job's tool, because only a parent learns an exit status. %[1]d is the descriptor of the
// gate, and %[2]d that of the record. %[3]s closes the descriptors that the tool must not inherit.
//
//   - It waits at the gate until the agent has recorded the process. If the agent dies first, the gate closes and the tool never runs.
//   - The command comes from the environment, so that a tool which searches the process list for its own name finds no second entry.
//   - The traps keep it alive if the tool signals its process group. The tool does not inherit them.
//   - The subshell leaves the script's descriptors in place. For a simple command, dash would move them meanwhile.
const supervisor = `read -r _ <&%[1]d || exit 125
eval "set -- $QUORATE_JOB"; unset QUORATE_JOB
trap : HUP INT QUIT TERM USR1 USR2 ALRM PIPE
(exec "$@" %[3]s)
set -- $?
echo "$1" >&%[2]d
exit "$1"`

// supervised returns the command that runs c under the supervisor.
func supervised(c Command, gate, record *os.File) Command {
	env, restore := hideFromShell(c.Env)
	words := slices.Concat(restore, []string{c.Path}, c.Args)
	for i, word := range words {
		words[i] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
	}
	own := slices.Concat(c.Held, []*os.File{gate, record})
	firstFD := 3 + len(c.ExtraFiles)
	gateFD := firstFD + len(c.Held)
	closing := ""
	for i := range own {
		closing += fmt.Sprintf(" %d>&-", firstFD+i)
	}
	c.Path = "/bin/sh"
	c.Args = []string{"-c", fmt.Sprintf(supervisor, gateFD, gateFD+1, closing), "quorate-job"}
	c.Env = slices.Concat(env, []string{"QUORATE_JOB=" + strings.Join(words, " ")})
	c.ExtraFiles = slices.Concat(c.ExtraFiles, own)
	return c
}

var hyphenatedName = regexp.MustCompile(`^\w+-[\w-]*=`)

// hideFromShell renames the variables that have a hyphen in their name, as OCF parameters may: a shell drops those. restore is
// the command that gives them their names back. Their values may be secret, and appear on no command line.
func hideFromShell(env []string) (hidden, restore []string) {
	var unset, set string
	hidden = slices.Clone(env)
	for i, entry := range env {
		if name := hyphenatedName.FindString(entry); name != "" {
			alias := fmt.Sprint("QUORATE_JOB_", i)
			hidden[i] = alias + "=" + entry[len(name):]
			unset += "-u " + alias + " "
			set += name + "${" + alias + "} "
		}
	}
	if set == "" {
		return hidden, nil
	}
	return hidden, []string{"/usr/bin/env", "-S", unset + set}
}

// ShellExit translates an exit status that a shell has reported. It reports a signal as 128 plus its number.
func ShellExit(code int) error {
	const signalled = 128
	switch {
	case code == 0:
		return nil
	case code > signalled && code <= signalled+int(syscall.SIGSYS):
		return &ExitError{Code: -1, Signal: syscall.Signal(code - signalled)}
	}
	return &ExitError{Code: code}
}
