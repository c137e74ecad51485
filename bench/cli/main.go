// Package cli implements the commands of dormouse-bench, which try out and measure a dormouse server from outside. Each
// sub-command is a file of this package with an entry in the table below; what it does is a package of its own.
package cli

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"

	"dormouse/bench/chaos/syncs"
	"dormouse/internal/util/cmdtree"
	"dormouse/internal/util/release"
)

// command is a cmdtree.Command that can be interrupted.
type command struct {
	use, short, long string // see cmdtree.Command

	// define declares the flags, and returns the function that runs the command once they are parsed.
	define func(flags *cmdtree.FlagSet) func(ctx context.Context, stdout io.Writer) error
}

var commands = []command{
	chaosCommand, compareCommand, demoCommand, deviceCommand, echoCommand, loadCommand, reportCommand, runCommand, speedCommand,
	{use: "version", short: "print the version and the commit", define: defineVersion},
}

// These are the exit statuses besides 0 for success and 1 for a failure.
const (
	statusUsage  = 2 // the command line or a file that it names is invalid
	statusMissed = 3 // a threshold was missed
)

// Main runs the program with the arguments of the process, and exits.
func Main() {
	if syncs.Called(os.Args) {
		os.Exit(syncs.Main(os.Args, os.Stderr))
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	os.Exit(run(ctx, os.Args[1:], os.Stdout, os.Stderr))
}

// run executes a command line, and returns the exit status.
func run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	tree := cmdtree.Tree{
		Name:   "dormouse-bench",
		Usage:  []cmdtree.Entry{{Term: "dormouse-bench COMMAND [FLAGS]", Text: "simulate LwM2M devices to test and benchmark a server"}},
		Hint:   "dormouse-bench help COMMAND explains a command and its flags.",
		Topics: []string{"Commands"},
	}
	for _, c := range commands {
		var do func(context.Context, io.Writer) error
		tree.Commands = append(tree.Commands, cmdtree.Command{
			Use: c.use, Short: c.short, Long: c.long,
			Flags: func(flags *cmdtree.FlagSet) { do = c.define(flags) },
			Run:   func() error { return do(ctx, stdout) },
		})
	}
	if len(args) == 0 {
		tree.Run(cmdtree.System{Out: stderr, Err: stderr}, "help", nil)
		return statusUsage
	}
	name := args[0]
	switch name {
	case "-version", "--version":
		name = "version"
	case "-h", "-help", "--help":
		name = "help"
	}
	return tree.Run(cmdtree.System{Out: stdout, Err: stderr}, name, args[1:])
}

func defineVersion(*cmdtree.FlagSet) func(context.Context, io.Writer) error {
	return func(_ context.Context, stdout io.Writer) error {
		_, err := fmt.Fprintln(stdout, "dormouse-bench", release.Current())
		return err
	}
}
