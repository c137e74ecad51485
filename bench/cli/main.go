// Package cli implements the commands of dormouse-bench, which try out and measure a dormouse server from outside. Each
// sub-command is a file of this package with an entry in the table below; what it does is a package of its own.
package cli

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"dormouse/bench/chaos/syncs"
	"dormouse/internal/util/release"
)

// command is one sub-command.
type command struct {
	name     string
	operands string // what follows the name beside flags; "": nothing may
	summary  string // what it does, in one line
	details  string // for its --help: what it measures and how to read the figures

	// define registers the flags and returns what is run once they are parsed.
	// Its results go to stdout; an error is printed and ends with status 1.
	define func(flags *flag.FlagSet) func(ctx context.Context, stdout io.Writer) error
}

// commands in the order of the help. A sub-command is added here.
var commands = []command{
	demoCommand,
	echoCommand,
	loadCommand,
	runCommand,
	compareCommand,
	speedCommand,
	reportCommand,
	deviceCommand,
	chaosCommand,
}

// Main runs the program with the arguments of the process, and exits.
func Main() {
	if syncs.Called(os.Args) {
		os.Exit(syncs.Main(os.Args, os.Stderr))
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	os.Exit(run(ctx, os.Args[1:], os.Stdout, os.Stderr))
}

// run returns the exit status: 0 done, 1 failed, 2 called wrongly, 3 a threshold missed.
func run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	if len(args) == 0 {
		printHelp(stderr)
		return 2
	}
	switch args[0] {
	case "version", "-version", "--version":
		fmt.Fprintln(stdout, "dormouse-bench", release.Current())
		return 0
	case "help", "-h", "-help", "--help":
		if len(args) == 1 {
			printHelp(stdout)
			return 0
		}
		args = []string{args[1], "--help"}
	}
	for _, c := range commands {
		if c.name == args[0] {
			return c.run(ctx, args[1:], stdout, stderr)
		}
	}
	fmt.Fprintf(stderr, "dormouse-bench: unknown command %q\n\n", args[0])
	printHelp(stderr)
	return 2
}

func (c command) run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	flags := flag.NewFlagSet(c.name, flag.ContinueOnError)
	flags.SetOutput(io.Discard) // errors and help are printed here, to where they belong
	do := c.define(flags)
	err := parseAnywhere(flags, args)
	switch {
	case errors.Is(err, flag.ErrHelp):
		c.printHelp(stdout, flags)
		return 0
	case err == nil && flags.NArg() > 0 && c.operands == "":
		err = fmt.Errorf("unexpected argument %q", flags.Arg(0))
	case err == nil:
		err = checkPaths(flags)
	}
	if err != nil {
		fmt.Fprintf(stderr, "dormouse-bench %s: %v (see dormouse-bench %s --help)\n", c.name, err, c.name)
		return 2
	}
	if err := do(ctx, stdout); err != nil {
		fmt.Fprintf(stderr, "dormouse-bench %s: %v\n", c.name, err)
		failure := statusError{status: 1}
		errors.As(err, &failure)
		return failure.status
	}
	return 0
}

// statusError ends the program with another status than 1.
type statusError struct {
	status int
	error
}

const (
	statusUsage  = 2
	statusMissed = 3 // a threshold
)

// parseAnywhere takes flags before and after the operands, and leaves those in flags.Args.
func parseAnywhere(flags *flag.FlagSet, args []string) error {
	operands := []string{"--"}
	for {
		if err := flags.Parse(args); err != nil {
			return err
		}
		if flags.NArg() == 0 {
			return flags.Parse(operands)
		}
		operands = append(operands, flags.Arg(0))
		args = flags.Args()[1:]
	}
}

func printHelp(w io.Writer) {
	fmt.Fprint(w, "dormouse-bench simulates LwM2M devices to test and benchmark a dormouse server.\n\nusage: "+
		"dormouse-bench COMMAND [flags]\n\n")
	for _, c := range commands {
		fmt.Fprintf(w, "  %-8s %s\n", c.name, c.summary)
	}
	fmt.Fprint(w, "\nRun dormouse-bench COMMAND --help for a description of a command and its flags.\n")
}

func (c command) printHelp(w io.Writer, flags *flag.FlagSet) {
	fmt.Fprintf(w, "usage: dormouse-bench %s [flags]\n\n%s\n\nflags:\n", strings.TrimSpace(c.name+" "+c.operands), c.details)
	flags.SetOutput(w)
	flags.PrintDefaults()
}
