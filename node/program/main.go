// Package program is the dormouse binary: it runs a node, or one of the commands of
// node/cli. Help, manual page and shell completion are made from the usage texts of those
// commands and from the table of settings, so a new command or flag needs nothing here.
package program

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"dormouse/node/cli"
	"dormouse/node/config"
)

// Main runs the program with the arguments of the process, and exits.
func Main() {
	os.Exit(run(os.Args[1:], cli.System{In: os.Stdin, Out: os.Stdout, Err: os.Stderr, Getenv: os.Getenv}))
}

// run returns the exit status.
func run(args []string, system cli.System) int {
	switch {
	case len(args) == 0:
		return status(system, runNode(args, system))
	case args[0] == completeCommand:
		for _, word := range complete(args[1:]) {
			fmt.Fprintln(system.Out, word)
		}
		return cli.Done
	case slices.Contains([]string{"--version", "-version", "-V", "-v"}, args[0]):
		return status(system, version(nil, system))
	case strings.HasPrefix(args[0], "-"):
		return status(system, runNode(args, system))
	}
	command, err := find(args[0])
	if err != nil {
		return status(system, err)
	}
	if len(args) == 2 && args[1] == "help" && len(verbsOf(usageOf(command))) > 0 {
		return command.Run([]string{"--help"}, system)
	}
	return command.Run(args[1:], system)
}

// commands are those of node/cli, and those about the program itself.
func commands() []cli.Command {
	return slices.Concat(cli.List, []cli.Command{
		builtin("config", "print the settings in force, and where each comes from", configUsage, printConfig),
		builtin("ready", "check that the node on this machine is ready", readyUsage, ready),
		builtin("completion", "print the completion script for a shell", completionUsage, completion),
		builtin("manual", "print the manual page", manualUsage, manual),
		builtin("version", "print the version and the commit", versionUsage, version),
		builtin("help", "explain a command", helpUsage, help),
	})
}

func builtin(name, summary, usage string, do func([]string, cli.System) error) cli.Command {
	return cli.Command{Name: name, Summary: summary, Run: func(args []string, system cli.System) int {
		if slices.Contains(args, "--help") || slices.Contains(args, "-h") {
			fmt.Fprint(system.Out, usage)
			return cli.Done
		}
		return status(system, do(args, system))
	}}
}

// find looks a command up by its name, or by the singular of its name.
func find(name string) (cli.Command, error) {
	for _, c := range commands() {
		if c.Name == name || c.Name == name+"s" {
			return c, nil
		}
	}
	guess := config.Suggest(name, commandNames())
	return cli.Command{}, usageError(fmt.Sprintf("there is no command %q%s\ndormouse help lists the commands.", name, guess))
}

func commandNames() (names []string) {
	for _, c := range commands() {
		names = append(names, c.Name)
	}
	return names
}

// usageError says that the arguments make no sense.
type usageError string

func (e usageError) Error() string { return string(e) }

// status prints an error, and returns the exit status for it.
func status(system cli.System, err error) int {
	if err == nil {
		return cli.Done
	}
	fmt.Fprintln(system.Err, "dormouse:", err)
	if _, ok := err.(usageError); ok {
		return cli.Usage
	}
	return cli.Failed
}
