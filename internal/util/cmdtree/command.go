// Package cmdtree builds the commands of a program into one spf13/cobra command tree.
//
// Each command's source file declares a Command with its verbs (subcommands), arguments and flags. The commands of
// dormouse call Register, and another program lists its commands in a Tree. Parsing, help, the manual page, the
// reference in docs and shell completion are all derived from that declaration. A verb never silently ignores a flag:
// it rejects the flags of its sibling verbs.
//
// The only command that this package defines is help. The package does not depend on the HTTP API.
package cmdtree

import (
	"io"
	"math"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// System holds the standard streams and the environment of the process in which a command runs.
type System struct {
	In       io.Reader
	Out, Err io.Writer
	Getenv   func(string) string
}

// Command declares a command of a program, or a verb (subcommand) of such a command.
type Command struct {
	// Use is the command's name followed by its arguments, such as "add NAME [ROLE...]". Run is called
	// only if the number of arguments matches and no argument is empty. An argument or flag whose placeholder is
	// FILE, DIR, DIRECTORY or FOLDER must not be a URL, unless the placeholder also offers URL.
	Use string
	// Short summarizes the command in one imperative phrase, in lower case and without a period.
	Short string
	// Long is the help text that follows Short. An empty line ends a paragraph, and an indented
	// paragraph is shown as an example.
	Long string
	// Flags declares the command's flags. If the command has verbs, its flags apply to every verb. A
	// back-quoted word in a flag's usage text is the placeholder for the flag's value.
	Flags func(*FlagSet)
	// Run executes the command. The returned error determines the exit status; see Usagef and Exit.
	Run func() error

	// Topic is the heading under which the help lists a command.
	Topic Topic
	// Verbs are the subcommands. If the command also has Run, that handles a line without a verb.
	Verbs []Command
	// Prepare, if set, is called with the arguments and flags before the Run function of the command or
	// of any of its verbs.
	Prepare func(arguments []string, flags *FlagSet) error
	// Finish, if set, is called after that Run function.
	Finish func()
	// Unparsed disables flag parsing, so that Prepare receives all words as they were typed. Flags is
	// then used only for shell completion.
	Unparsed bool
	// DashedWords makes the parser treat negative numbers and -r as arguments rather than flags,
	// because commands sent to devices contain them.
	DashedWords bool
	// DashedIDs makes the parser treat alarm, event and measurement IDs that begin with a dash as
	// arguments rather than flags.
	DashedIDs bool
	// Once is a space-separated list of string flags that a verb rejects if they are given twice with
	// different values. Otherwise the last value would silently replace the first. A flag that takes a
	// list may still be repeated.
	Once string
}

// FlagSet is the set of flags of one command or verb.
type FlagSet = pflag.FlagSet

// Topic is a heading in the list of commands. It is an index into Tree.Topics.
type Topic int

// Tree declares a program and its commands. Its flags are bound to variables, so it serves only one command line.
type Tree struct {
	Name     string
	Usage    []Entry  // the ways to call the program, with which its help begins
	Hint     string   // the paragraph that follows them
	Topics   []string // the headings in the list of commands; help is listed under the last one
	Commands []Command
}

// These are the keys under which this package stores settings in cobra's annotations.
const (
	dashedWordsKey = "dashed-words" // of a command: Command.DashedWords
	dashedIDsKey   = "dashed-ids"   // of a command: Command.DashedIDs
	onceKey        = "once"         // of a command: Command.Once
	commonKey      = "common"       // of a flag: see MarkCommon
)

// MarkCommon marks the named flags as shared by most commands, so that the command reference explains
// them only once.
func MarkCommon(flags *FlagSet, names ...string) {
	for _, name := range names {
		flags.Lookup(name).Annotations = map[string][]string{commonKey: nil}
	}
}

// build converts the declaration to cobra's commands.
func (t Tree) build(system System) *cobra.Command {
	root := &cobra.Command{Use: t.Name, SilenceErrors: true, SilenceUsage: true}
	root.CompletionOptions.DisableDefaultCmd = true
	root.SetOut(system.Out)
	root.SetErr(system.Err)
	root.SetFlagErrorFunc(explainFlagError)
	root.SetHelpFunc(func(cmd *cobra.Command, _ []string) { t.writeHelp(system.Out, cmd) })
	for _, title := range t.Topics {
		root.AddGroup(&cobra.Group{ID: title, Title: title})
	}
	for _, c := range t.Commands {
		cmd := c.build(&c)
		cmd.GroupID = t.Topics[c.Topic]
		if singular, plural := strings.CutSuffix(cmd.Name(), "s"); plural {
			cmd.Aliases = []string{singular}
		}
		root.AddCommand(cmd)
	}
	addHelpCommand(root, t.Topics[len(t.Topics)-1])
	return root
}

// build converts the declaration and its verbs to a cobra command. The argument top is c itself, or the command of the verb c.
func (c Command) build(top *Command) *cobra.Command {
	cmd := &cobra.Command{
		Use: c.Use, Short: c.Short, Long: c.Long, DisableFlagParsing: c.Unparsed,
		Annotations: map[string]string{onceKey: c.Once},
		Args:        cobra.MatchAll(checkArguments, checkPaths),
		RunE: func(cmd *cobra.Command, arguments []string) error {
			if top.Prepare != nil {
				if err := top.Prepare(arguments, cmd.Flags()); err != nil {
					return err
				}
			}
			if top.Finish != nil {
				defer top.Finish()
			}
			return c.Run()
		},
	}
	if c.DashedWords {
		cmd.Annotations[dashedWordsKey] = "true"
	}
	if c.DashedIDs {
		cmd.Annotations[dashedIDsKey] = "true"
	}
	flags := cmd.Flags()
	if len(c.Verbs) > 0 {
		flags = cmd.PersistentFlags()
	}
	if c.Run == nil {
		cmd.Args = explainMissingVerb
	}
	flags.SortFlags = false
	if c.Flags != nil {
		c.Flags(flags)
	}
	for _, verb := range c.Verbs {
		cmd.AddCommand(verb.build(top))
	}
	return cmd
}

// checkArguments returns a UsageError if the number of arguments does not match the command's Use
// string, or if an argument is empty.
func checkArguments(cmd *cobra.Command, arguments []string) error {
	wanted := strings.Fields(cmd.Use)[1:]
	least, most := 0, len(wanted)
	for _, name := range wanted {
		if !strings.HasPrefix(name, "[") {
			least++
		}
		if strings.Contains(name, "...") {
			most = math.MaxInt
		}
	}
	switch n := len(arguments); {
	case cmd.DisableFlagParsing:
		return nil
	case n > 0 && most == 0:
		return Usagef("%s takes no arguments", cmd.Name())
	case n < least || n > most:
		return Usagef("%s takes the arguments %s", cmd.Name(), strings.Join(wanted, " "))
	case slices.Contains(arguments, ""):
		return Usagef("the arguments of %s must not be empty", cmd.Name())
	}
	return nil
}

// findChild returns the command or verb with that name or alias, or nil.
func findChild(parent *cobra.Command, name string) *cobra.Command {
	for _, cmd := range parent.Commands() {
		if cmd.Name() == name || cmd.HasAlias(name) {
			return cmd
		}
	}
	return nil
}

func childNames(parent *cobra.Command) (names []string) {
	for _, cmd := range parent.Commands() {
		names = append(names, cmd.Name())
	}
	return names
}
