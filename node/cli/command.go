package cli

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"slices"
	"strings"

	"dormouse/node/config"
)

// Statuses of a command.
const (
	Done        = 0
	Failed      = 1
	Usage       = 2
	Waits       = 3   // an operation has not ended yet, and goes on
	Interrupted = 130 // by a signal; what a shell says of Ctrl-C
)

// System is what a command has of the process that runs it.
type System struct {
	In       io.Reader
	Out, Err io.Writer
	Getenv   func(string) string
}

// errUsage is wrapped where a command cannot be carried out as it stands.
var errUsage = errors.New("usage")

// misuse is an errUsage whose text is the sentence alone.
type misuse struct{ sentence string }

func (m misuse) Error() string { return m.sentence }
func (m misuse) Unwrap() error { return errUsage }

func wrong(format string, args ...any) error { return misuse{fmt.Sprintf(format, args...)} }

// ending is an error whose sentences are told already: the status is all that is left.
type ending int

func (e ending) Error() string { return fmt.Sprintf("status %d", int(e)) }

// parse takes flags and arguments in any order; behind -- all are arguments.
func parse(flags *flag.FlagSet, args []string) (arguments []string, err error) {
	flags.SetOutput(io.Discard)
	flags.Usage = func() {}
	var rest []string
	if i := slices.Index(args, "--"); i >= 0 {
		args, rest = args[:i], args[i+1:]
	}
	for len(args) > 0 {
		if err := flags.Parse(args); err != nil {
			if errors.Is(err, flag.ErrHelp) {
				return nil, err
			}
			return nil, flagError(flags, err)
		}
		if args = flags.Args(); len(args) > 0 {
			arguments, args = append(arguments, args[0]), args[1:]
		}
	}
	return append(arguments, rest...), nil
}

// flagError words an error of the flag package, with the flag that may have been meant.
func flagError(flags *flag.FlagSet, err error) error {
	name, unknown := strings.CutPrefix(err.Error(), "flag provided but not defined: -")
	if !unknown {
		return wrong("%v", err)
	}
	var known []string
	flags.VisitAll(func(f *flag.Flag) { known = append(known, "--"+f.Name) })
	return wrong("unknown flag --%s%s", name, config.Suggest("--"+name, known))
}

// status tells of an error and returns what the process ends with.
func (s System) status(name, usage string, err error) int {
	if e, told := errors.AsType[ending](err); told {
		return int(e)
	}
	switch {
	case err == nil:
		return Done
	case errors.Is(err, flag.ErrHelp):
		fmt.Fprint(s.Out, usage)
		return Done
	case errors.Is(err, errUsage):
		fmt.Fprintf(s.Err, "dormouse %s: %v\nUsage: see dormouse %s --help\n", name, err, name)
		return Usage
	}
	fmt.Fprintf(s.Err, "dormouse %s: %v\n", name, err)
	return Failed
}
