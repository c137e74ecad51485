package program

import (
	"fmt"
	"io"
	"strings"

	"dormouse/codec/release"
	"dormouse/node/cli"
	"dormouse/node/config"
)

const helpUsage = `Usage:
  dormouse help [COMMAND]

Lists the commands, or explains one of them. dormouse --help adds the flags of a node.
`

func help(args []string, system cli.System) error {
	if len(args) == 0 {
		printCommands(system.Out)
		fmt.Fprintln(system.Out, "dormouse --help lists the flags of a node.")
		return nil
	}
	command, err := find(args[0])
	if err == nil {
		fmt.Fprint(system.Out, usageOf(command))
	}
	return err
}

func printCommands(w io.Writer) {
	fmt.Fprint(w, `Usage:
  dormouse [FLAGS]      run a node of the LwM2M server
  dormouse COMMAND ...

Commands:
`)
	for _, c := range commands() {
		fmt.Fprintf(w, "  %-16s %s\n", c.Name, c.Summary)
	}
	fmt.Fprint(w, "\ndormouse help COMMAND explains a command.\n")
}

// usageOf is what a command prints for --help.
func usageOf(c cli.Command) string {
	var text strings.Builder
	c.Run([]string{"--help"}, cli.System{Out: &text, Err: io.Discard, Getenv: func(string) string { return "" }})
	return text.String()
}

// nodeFlags is the help of all settings: for each a line with the flag, and one that explains it.
func nodeFlags() string {
	var text strings.Builder
	config.Usage(&text)
	return text.String()
}

const versionUsage = `Usage:
  dormouse version

Prints the version of this program and the commit that it was built from.
`

func version(_ []string, system cli.System) error {
	_, err := fmt.Fprintln(system.Out, "dormouse", release.Current())
	return err
}
