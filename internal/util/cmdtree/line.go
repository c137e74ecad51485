package cmdtree

import (
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"dormouse/codec/series"
	"dormouse/internal/util/usertext"
)

// commandLine holds the words that follow a command's name, separated into flags and arguments. This package
// separates the words itself and passes them to cobra in an unambiguous form, because cobra would
// misinterpret three forms that users' scripts contain: a long flag with one dash, a subcommand's flags
// before the subcommand, and a subcommand after "--".
type commandLine struct {
	flags     []givenFlag
	arguments []string // the verb comes first
	help      bool
}

// givenFlag is a flag that appears on the command line, together with its value.
type givenFlag struct {
	*pflag.Flag
	value string
}

// standardValue returns the value as it is passed to pflag. An integer loses its leading zeros, which pflag would take
// for the mark of an octal number.
func (f givenFlag) standardValue() string {
	n, err := strconv.ParseInt(f.value, 10, 64)
	if err == nil && strings.HasPrefix(strings.TrimPrefix(f.Value.Type(), "u"), "int") {
		return strconv.FormatInt(n, 10)
	}
	return f.value
}

// splitLine separates the words of a command line into flags and arguments. It accepts the flags of all of
// cmd's subcommands, because the subcommand may be the last word and is not known yet. It stops at a help
// flag, and returns a UsageError for an unknown flag or a missing value.
func splitLine(cmd *cobra.Command, words []string) (line commandLine, err error) {
	known := allFlags(cmd)
	var afterDashes []string
	if i := slices.Index(words, "--"); i >= 0 {
		words, afterDashes = words[:i], words[i+1:]
	}
	for len(words) > 0 {
		word := words[0]
		words = words[1:]
		if len(word) < 2 || word[0] != '-' || isDeviceCommandWord(cmd, word) || isDashedID(cmd, word) {
			line.arguments = append(line.arguments, word)
			continue
		}
		name, value, hasValue := strings.Cut(strings.TrimPrefix(word[1:], "-"), "=")
		flag := known.Lookup(name)
		switch {
		case name == "help" || name == "h":
			line.help = true
			return line, nil
		case flag == nil:
			var names []string
			known.VisitAll(func(f *pflag.Flag) { names = append(names, "--"+f.Name) })
			return line, Usagef("unknown flag --%s%s", name, usertext.Suggest("--"+name, names))
		case hasValue:
		case isBoolean(flag):
			value = "true"
		case len(words) == 0:
			return line, Usagef("--%s needs a value", name)
		default:
			value = words[0]
			words = words[1:]
		}
		line.flags = append(line.flags, givenFlag{flag, value})
	}
	line.arguments = append(line.arguments, afterDashes...)
	return line, nil
}

// isDeviceCommandWord reports whether a word that begins with a dash belongs to a command for a device, and
// so must not be parsed as a flag. Such words are negative numbers and the -r of "write -r". They are
// recognized only if cmd was declared with Command.DashedWords.
func isDeviceCommandWord(cmd *cobra.Command, word string) bool {
	return cmd.Annotations[dashedWordsKey] != "" && (word == "-r" || strings.ContainsAny(word[1:2], "0123456789."))
}

// isDashedID reports whether a word that begins with a dash is the ID of an alarm, event or
// measurement, and the command accepts such IDs (Command.DashedIDs).
func isDashedID(cmd *cobra.Command, word string) bool {
	_, isID := series.ParseID(word)
	return isID && cmd.Annotations[dashedIDsKey] != ""
}

func isBoolean(flag *pflag.Flag) bool { return flag.NoOptDefVal != "" }

// allFlags returns the flags of a command and of all its verbs.
func allFlags(cmd *cobra.Command) *FlagSet {
	all := pflag.NewFlagSet(cmd.Name(), pflag.ContinueOnError)
	all.AddFlagSet(cmd.LocalFlags())
	for _, verb := range cmd.Commands() {
		all.AddFlagSet(verb.Flags())
	}
	return all
}

// standardForm returns the command line in the unambiguous form that is passed to cobra:
//
//	COMMAND VERB --FLAG=VALUE... -- ARGUMENT...
func (line commandLine) standardForm(cmd *cobra.Command) []string {
	words := strings.Fields(cmd.CommandPath())[1:]
	for _, f := range line.flags {
		words = append(words, "--"+f.Name+"="+f.standardValue())
	}
	if line.help {
		words = append(words, "--help=true")
	}
	return append(append(words, "--"), line.arguments...)
}
