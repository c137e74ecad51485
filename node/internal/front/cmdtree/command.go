// Package cmdtree holds the commands of the dormouse program as one tree of spf13/cobra.
//
// A file declares a Command with its verbs, arguments and flags, and calls Register. Parsing,
// help, the manual page, the reference in docs and shell completion all follow from that
// declaration. A verb never ignores a flag in silence: it refuses the flags of its sibling verbs,
// or warns about those that it lists in Ignores.
//
// The package knows no command but help, and nothing about the API.
package cmdtree

import (
	"io"
	"math"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// System is what a command uses of its process.
type System struct {
	In       io.Reader
	Out, Err io.Writer
	Getenv   func(string) string
}

// Command declares a word after "dormouse", or a verb after that word.
type Command struct {
	// Use is the name, then the arguments, such as "add NAME [ROLE...]". Run is called only if the
	// number of arguments fits, and none is empty.
	Use string
	// Short says what the command does: an imperative in lower case, without a period.
	Short string
	// Long continues Short. An empty line ends a paragraph, and an indented paragraph is an example.
	Long string
	// Flags declares the flags. Those of a command with verbs apply to each verb. A word in back
	// quotes in a flag's text names its value.
	Flags func(*FlagSet)
	// Run does the work. Its error decides the exit status: see Usagef and Exit.
	Run func() error

	// Topic is the heading under which the help lists a command.
	Topic Topic
	// Verbs are the subcommands. A command has either Verbs or Run.
	Verbs []Command
	// Prepare is called before Run, or before the Run of a verb, with the arguments and flags.
	Prepare func(arguments []string, flags *FlagSet) error
	// Unparsed gives Prepare all words as they were typed. Flags then serves only completion.
	Unparsed bool
	// DashedWords makes arguments of negative numbers and of -r, which commands for devices contain.
	DashedWords bool
	// DashedIDs makes arguments of the IDs of alarms, events and measurements that begin with a dash.
	DashedIDs bool
	// Once lists flags that a verb refuses with two different texts, where the last would else
	// replace the first in silence. A flag that takes a list may still be repeated.
	Once string

	// Ignores lists flags of sibling verbs that cannot change the result of this verb, and that a
	// release accepted: "json", or "state=active" for one value. They cause a warning instead of a
	// refusal. A new verb leaves it empty.
	Ignores string
}

// FlagSet is the set of flags of one command or verb.
type FlagSet = pflag.FlagSet

// Topic is a heading in the list of commands.
type Topic int

// The topics, in the order of the help.
const (
	Devices Topic = iota
	Operations
	Access
	Cluster
	Program
)

var topicTitles = []string{"Devices and their data", "Operations on devices", "Users and tenants", "Running a cluster", "This program"}

// declarations is written only while the program initializes.
var declarations []func(System) Command

// Register adds a command to the program. Call it from init. declare is called anew for each
// command line, so its variables can hold the values of flags.
func Register(declare func(System) Command) { declarations = append(declarations, declare) }

// Keys of cobra's annotations.
const (
	ignoresKey     = "ignores"      // of a verb: Command.Ignores
	dashedWordsKey = "dashed-words" // of a command: Command.DashedWords
	dashedIDsKey   = "dashed-ids"   // of a command: Command.DashedIDs
	onceKey        = "once"         // of a command: Command.Once
	commonKey      = "common"       // of a flag: see MarkCommon
)

// MarkCommon marks flags that most commands share. A reference explains them only once.
func MarkCommon(flags *FlagSet, names ...string) {
	for _, name := range names {
		flags.Lookup(name).Annotations = map[string][]string{commonKey: nil}
	}
}

// newTree builds the tree of all registered commands. A tree serves one command line.
func newTree(system System) *cobra.Command {
	root := &cobra.Command{Use: "dormouse", SilenceErrors: true, SilenceUsage: true}
	root.CompletionOptions.DisableDefaultCmd = true
	root.SetOut(system.Out)
	root.SetErr(system.Err)
	root.SetFlagErrorFunc(explainFlagError)
	root.SetHelpFunc(func(cmd *cobra.Command, _ []string) { writeHelp(system.Out, cmd) })
	for _, title := range topicTitles {
		root.AddGroup(&cobra.Group{ID: title, Title: title})
	}
	for _, declare := range declarations {
		c := declare(system)
		cmd := c.build(c.Prepare)
		cmd.GroupID = topicTitles[c.Topic]
		if singular, plural := strings.CutSuffix(cmd.Name(), "s"); plural {
			cmd.Aliases = []string{singular}
		}
		root.AddCommand(cmd)
	}
	addHelpCommand(root)
	return root
}

// build converts a declaration and its verbs.
func (c Command) build(prepare func([]string, *FlagSet) error) *cobra.Command {
	cmd := &cobra.Command{
		Use: c.Use, Short: c.Short, Long: c.Long, DisableFlagParsing: c.Unparsed,
		Annotations: map[string]string{ignoresKey: c.Ignores, onceKey: c.Once},
		Args:        checkArguments,
		RunE: func(cmd *cobra.Command, arguments []string) error {
			if prepare != nil {
				if err := prepare(arguments, cmd.Flags()); err != nil {
					return err
				}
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
		flags, cmd.Args = cmd.PersistentFlags(), explainMissingVerb
	}
	flags.SortFlags = false
	if c.Flags != nil {
		c.Flags(flags)
	}
	for _, verb := range c.Verbs {
		cmd.AddCommand(verb.build(prepare))
	}
	return cmd
}

// checkArguments compares the arguments with those that Use names.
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
		return Usagef("an argument of %s is empty", cmd.Name())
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
