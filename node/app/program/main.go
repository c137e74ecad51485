// Package program implements the dormouse executable, which runs either a node or one of the commands
// of node/cli. The help text, the manual page and shell completion are generated from the command tree
// and the table of settings, so adding a command or flag requires no change in this package.
package program

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"dormouse/internal/util/cmdtree"
	"dormouse/internal/util/release"
	"dormouse/node/cli"
)

// Main runs the program with the arguments of the process, and exits with the program's status code.
func Main() {
	isRecovery := len(os.Args) > 2 && os.Args[1] == "devices" && os.Args[2] == "recover"
	if len(os.Args) > 1 && (os.Args[1] == "backup" || os.Args[1] == "restore" || isRecovery) && os.Getenv("GOMEMLIMIT") == "" {
		go limitBackupMemory()
	}
	os.Exit(run(os.Args[1:], cli.System{In: os.Stdin, Out: os.Stdout, Err: os.Stderr, Getenv: os.Getenv}))
}

// run starts a node or executes a command, depending on args, and returns the exit status. Only the first
// argument is treated as a command name, because a later word such as "doctor" may be the value of a flag.
func run(args []string, system cli.System) int {
	switch {
	case len(args) == 0:
		return exitStatus(system, runNode(args, system))
	case args[0] == completeCommand:
		return exitStatus(system, printCompletions(args[1:], system))
	case slices.Contains([]string{"--version", "-version", "-V", "-v"}, args[0]):
		return exitStatus(system, printVersion(system))
	case strings.HasPrefix(args[0], "-"):
		return exitStatus(system, runNode(args, system))
	}
	return cli.Run(args[0], args[1:], system)
}

// register adds a command that concerns the program itself, such as "version". The function run receives the
// unparsed arguments that follow the command's name.
func register(c cmdtree.Command, run func(args []string, system cli.System) error) {
	cmdtree.Register(func(s cmdtree.System) cmdtree.Command {
		c := c
		system := cli.System(s)
		var args []string
		c.Topic = cmdtree.Program
		c.Unparsed = true
		c.Prepare = func(words []string, _ *cmdtree.FlagSet) error { args = words; return nil }
		c.Run = func() error { return cmdtree.Exit(exitStatus(system, run(args, system))) }
		return c
	})
}

// withoutArguments adapts print for use as a command that takes no arguments. If arguments are given,
// the command prints a warning and runs anyway.
func withoutArguments(print func(cli.System) error) func([]string, cli.System) error {
	return func(args []string, system cli.System) error {
		if len(args) > 0 {
			fmt.Fprintf(system.Err, "dormouse: warning: ignoring %q, because this command takes no arguments\n", strings.Join(args, " "))
		}
		return print(system)
	}
}

func init() {
	register(cmdtree.Command{Use: "version", Short: "print the version and the commit"}, withoutArguments(printVersion))
}

func printVersion(system cli.System) error {
	_, err := fmt.Fprintln(system.Out, "dormouse", release.Current())
	return err
}

// exitStatus prints err to standard error unless it is nil, and returns the corresponding exit status.
func exitStatus(system cli.System, err error) int {
	if err == nil {
		return cli.Done
	}
	fmt.Fprintln(system.Err, "dormouse:", err)
	return cli.Failed
}
