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
	"dormouse/internal/errortext"
	"dormouse/node/config"
)

// UsageError says that a command line is wrong. The exit status is 2.
type UsageError string

func (e UsageError) Error() string { return string(e) }

// Usagef formats a UsageError.
func Usagef(format string, args ...any) error { return UsageError(fmt.Sprintf(format, args...)) }

// Exit is an error that only sets the exit status: the command has printed what there is to say.
type Exit int

func (e Exit) Error() string { return fmt.Sprintf("status %d", int(e)) }

// The exit statuses that Run chooses by itself.
const (
	statusFailed = 1
	statusUsage  = 2
)

// Run runs the command with that name, prints its error, and returns the exit status.
func Run(system System, name string, words []string) int {
	root := newTree(system)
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
	// An error may quote a name that a device or another user chose.
	fmt.Fprintf(system.Err, "dormouse %s: %s\n", cmd.Name(), jsontext.EscapeControls(errortext.Plain(err.Error())))
	if _, ok := errors.AsType[UsageError](err); ok {
		fmt.Fprintf(system.Err, "Usage: see dormouse %s --help\n", cmd.Name())
		return statusUsage
	}
	return statusFailed
}

// execute finds the verb among the words, and hands cobra the call in its standard form.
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
			cmd, line.arguments = verb, line.arguments[1:]
		}
	}
	if err := refuseRepeats(cmd, line.flags, once); err != nil {
		return err
	}
	checkSiblingFlags(cmd, line.flags)
	root.SetArgs(line.standardForm(cmd))
	return root.Execute()
}

// refuseRepeats refuses those of the named flags that hold one text in cmd, and are given two.
func refuseRepeats(cmd *cobra.Command, given []givenFlag, names []string) error {
	values := map[string]string{}
	for _, f := range given {
		if own := cmd.Flag(f.Name); own == nil || own.Value.Type() != "string" || !slices.Contains(names, f.Name) {
			continue
		}
		if first, repeated := values[f.Name]; repeated && first != f.value {
			return Usagef("%s takes only one --%s, so nothing was done", cmd.Name(), f.Name)
		}
		values[f.Name] = f.value
	}
	return nil
}

// checkSiblingFlags lets cmd parse the given flags that only its siblings declare. Before it runs, it
// refuses them, or warns about them if they are harmless.
func checkSiblingFlags(cmd *cobra.Command, given []givenFlag) {
	foreign := slices.DeleteFunc(slices.Clone(given), func(f givenFlag) bool { return cmd.Flag(f.Name) != nil })
	for _, f := range foreign {
		if cmd.Flags().Lookup(f.Name) == nil {
			f.Hidden = true // from the help
			cmd.Flags().AddFlag(f.Flag)
		}
	}
	cmd.PreRunE = func(*cobra.Command, []string) error {
		for _, f := range foreign {
			if !isHarmless(cmd, f) {
				return Usagef("%s has no --%s, so nothing was done", cmd.Name(), f.Name)
			}
		}
		for _, f := range foreign {
			cmd.PrintErrf("dormouse %s: warning: --%s has no effect on %s\n", cmd.Parent().Name(), f.Name, cmd.Name())
		}
		return nil
	}
}

// isHarmless reports whether the verb does the same with the flag as without it. A flag that is
// switched off or empty asks for nothing.
func isHarmless(verb *cobra.Command, f givenFlag) bool {
	if on, err := strconv.ParseBool(f.value); f.value == "" || isBoolean(f.Flag) && err == nil && !on {
		return true
	}
	ignored := strings.Fields(verb.Annotations[ignoresKey])
	return slices.Contains(ignored, f.Name) || slices.Contains(ignored, f.Name+"="+strings.ToLower(f.value))
}

// refuseCommand prints that there is no such command.
func refuseCommand(root *cobra.Command, name string) Exit {
	root.PrintErrf("dormouse: there is no command %q%s\ndormouse help lists the commands.\n", name, config.Suggest(name, childNames(root)))
	return statusUsage
}

// explainMissingVerb is the error of a command whose first argument is no verb.
func explainMissingVerb(cmd *cobra.Command, arguments []string) error {
	verbs := childNames(cmd)
	if len(arguments) == 0 {
		return Usagef("a verb is missing: one of %s", strings.Join(verbs, ", "))
	}
	return Usagef("%q is none of %s%s", arguments[0], strings.Join(verbs, ", "), config.Suggest(arguments[0], verbs))
}

// explainFlagError words pflag's error about a value without the names of Go functions.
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
