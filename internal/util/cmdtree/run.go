package cmdtree

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"dormouse/codec/jsontext"
	"dormouse/codec/platform"
	"dormouse/internal/util/usertext"
)

// UsageError indicates that a command line is invalid. It makes the program exit with status 2.
type UsageError string

func (e UsageError) Error() string { return string(e) }

// Usagef returns a UsageError with a message formatted as by fmt.Sprintf.
func Usagef(format string, args ...any) error { return UsageError(fmt.Sprintf(format, args...)) }

// Exit is an error that sets the program's exit status without printing a message. A command returns it
// after printing its own output.
type Exit int

func (e Exit) Error() string { return fmt.Sprintf("status %d", int(e)) }

// StatusError is a failure that is printed like any other, but has an exit status of its own.
type StatusError struct {
	Status  int
	Message string
}

func (e StatusError) Error() string { return e.Message }

// These are the exit statuses that Run uses for all other errors.
const (
	statusFailed = 1
	statusUsage  = 2
)

// Run executes the named command with the given command-line words, prints any error to system.Err, and
// returns the exit status.
func (t Tree) Run(system System, name string, words []string) int {
	root := t.build(system)
	cmd := findChild(root, name)
	if cmd == nil {
		return int(refuseCommand(root, name))
	}
	err := execute(cmd, words)
	if err == nil {
		return 0
	}
	if status, ok := errors.AsType[Exit](err); ok {
		return int(status)
	}
	// Escape control characters, because the error may quote a name that a device or another user
	// chose.
	fmt.Fprintf(system.Err, "%s: %s\n", cmd.CommandPath(), jsontext.EscapeControls(err.Error()))
	if _, ok := errors.AsType[UsageError](err); ok {
		fmt.Fprintf(system.Err, "Usage: see %s --help\n", cmd.CommandPath())
		return statusUsage
	}
	if failure, ok := errors.AsType[StatusError](err); ok {
		return failure.Status
	}
	return statusFailed
}

// execute parses the words that follow a command's name, selects the verb, and makes cobra run the
// normalized command line.
func execute(cmd *cobra.Command, words []string) error {
	root := cmd.Root()
	switch {
	case cmd.DisableFlagParsing && (slices.Contains(words, "--help") || slices.Contains(words, "-h")),
		cmd.HasSubCommands() && slices.Equal(words, []string{"help"}):
		return cmd.Help()
	case cmd.DisableFlagParsing:
		root.SetArgs(append([]string{cmd.Name()}, words...))
		return root.Execute()
	}
	line, err := splitLine(cmd, words)
	if err != nil {
		return err
	}
	once := strings.Fields(cmd.Annotations[onceKey])
	if len(line.arguments) > 0 {
		if verb := findChild(cmd, line.arguments[0]); verb != nil {
			cmd = verb
			once = append(once, strings.Fields(verb.Annotations[onceKey])...)
			line.arguments = line.arguments[1:]
		}
	}
	if err := refuseRepeats(cmd, line.flags, once); err != nil {
		return err
	}
	checkSiblingFlags(cmd, line.flags)
	root.SetArgs(line.standardForm(cmd))
	return withFlagNames(cmd, root.Execute())
}

// withFlagNames makes an error of the API name the command's flags. It renames a field such as timeZone if the user has
// given --time-zone, and advice such as replace=true if the command has --replace.
func withFlagNames(cmd *cobra.Command, err error) error {
	if err == nil {
		return nil
	}
	text := platform.MessageOf(err).Reword(func(field string) (name string) {
		field, _, isAdvice := strings.Cut(field, "=")
		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			isSame := strings.EqualFold(strings.ReplaceAll(f.Name, "-", ""), field)
			if isSame && (isAdvice || f.Changed && f.Name != field) {
				name = "--" + f.Name
			}
		})
		return name
	})
	return (&platform.Message{Text: text}).OfKind(err)
}

// refuseRepeats returns a UsageError if one of the named string flags of cmd is given twice with
// different values.
func refuseRepeats(cmd *cobra.Command, given []givenFlag, names []string) error {
	values := map[string]string{}
	for _, f := range given {
		if own := cmd.Flag(f.Name); own == nil || own.Value.Type() != "string" || !slices.Contains(names, f.Name) {
			continue
		}
		if first, repeated := values[f.Name]; repeated && first != f.value {
			return Usagef("%s accepts --%s only once; nothing was done", cmd.Name(), f.Name)
		}
		values[f.Name] = f.value
	}
	return nil
}

// checkSiblingFlags makes the subcommand cmd reject flags that belong only to its sibling subcommands. It
// adds those flags to cmd so that cobra can parse them, and installs a hook that returns a usage error before
// cmd runs.
func checkSiblingFlags(cmd *cobra.Command, given []givenFlag) {
	foreign := slices.DeleteFunc(slices.Clone(given), func(f givenFlag) bool { return cmd.Flag(f.Name) != nil })
	for _, f := range foreign {
		if cmd.Flags().Lookup(f.Name) == nil {
			f.Hidden = true // hide the flag from the help
			cmd.Flags().AddFlag(f.Flag)
		}
	}
	if len(foreign) > 0 {
		cmd.PreRunE = func(*cobra.Command, []string) error {
			return Usagef("%s does not accept --%s; nothing was done", cmd.Name(), foreign[0].Name)
		}
	}
}

// refuseCommand prints an error for an unknown command name, with a suggestion if a similar name
// exists, and returns the exit status for a usage error.
func refuseCommand(root *cobra.Command, name string) Exit {
	root.PrintErrf("%s: unknown command %q%s\nRun %[1]s help to list the commands.\n", root.Name(), name, usertext.Suggest(name, childNames(root)))
	return statusUsage
}

// explainMissingVerb returns the UsageError for a command that was called without a valid verb. The
// message lists the available verbs.
func explainMissingVerb(cmd *cobra.Command, arguments []string) error {
	verbs := childNames(cmd)
	if len(arguments) == 0 {
		return Usagef("a subcommand is required; specify one of %s", strings.Join(verbs, ", "))
	}
	return Usagef("unknown subcommand %q: it must be one of %s%s", arguments[0], strings.Join(verbs, ", "), usertext.Suggest(arguments[0], verbs))
}

// explainFlagError converts a flag parsing error from pflag to a UsageError. It rewords errors about
// invalid values so that they do not mention Go function names.
func explainFlagError(_ *cobra.Command, err error) error {
	invalid, ok := errors.AsType[*pflag.InvalidValueError](err)
	if !ok {
		return Usagef("%v", err)
	}
	reason := invalid.Unwrap()
	if number, ok := errors.AsType[*strconv.NumError](reason); ok {
		reason = number.Err
	}
	return Usagef("invalid value %q for --%s: %v", invalid.GetValue(), invalid.GetFlag().Name, reason)
}
