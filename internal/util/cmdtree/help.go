package cmdtree

import (
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// addHelpCommand installs a replacement for cobra's help command, because the original exits with
// status 0 for an unknown command name.
func addHelpCommand(root *cobra.Command, topic string) {
	help := &cobra.Command{
		Use: "help [COMMAND] [VERB]", Short: "list the commands, or explain one", GroupID: topic,
		ValidArgs: childNames(root), DisableFlagParsing: true,
		RunE: func(_ *cobra.Command, names []string) error {
			if len(names) == 0 {
				return root.Help()
			}
			cmd := findChild(root, names[0])
			if cmd == nil {
				return refuseCommand(root, names[0])
			}
			if len(names) > 1 && findChild(cmd, names[1]) != nil {
				cmd = findChild(cmd, names[1])
			}
			return cmd.Help()
		},
	}
	root.AddCommand(help)
	root.SetHelpCommand(help)
}

// writeHelp writes the help text for the whole program, a command or a verb to out, formatted for a
// terminal.
func (t Tree) writeHelp(out io.Writer, cmd *cobra.Command) {
	page := &Text{Out: out}
	page.Heading(1, "Usage")
	if !cmd.HasParent() {
		page.List(t.Usage)
		page.indent = ""
		page.Paragraph(t.Hint)
		for _, topic := range cmd.Groups() {
			var commands []Entry
			for _, c := range commandsOf(topic, cmd) {
				commands = append(commands, Entry{c.Name(), c.Short})
			}
			page.Heading(1, topic.Title)
			page.List(commands)
		}
		return
	}
	page.indent = ""
	describeCommand(page, cmd)
	if common := listFlags(cmd, true); len(common) > 0 {
		page.Heading(1, commonTitle)
		page.List(common)
	}
}

const commonTitle = "Flags of all commands that call a node"

// WriteReference writes the reference documentation of all registered commands to page, grouped by topic. Each
// topic gets a level 1 heading.
func WriteReference(page Page) {
	root := registered(System{}).build(System{})
	page.Heading(1, commonTitle)
	for _, cmd := range root.Commands() {
		if common := listFlags(cmd, true); len(common) > 0 {
			page.List(common)
			break
		}
	}
	for _, topic := range root.Groups() {
		page.Heading(1, topic.Title)
		for _, cmd := range commandsOf(topic, root) {
			page.Heading(2, cmd.Name())
			describeCommand(page, cmd)
		}
	}
}

func commandsOf(topic *cobra.Group, root *cobra.Command) []*cobra.Command {
	return slices.DeleteFunc(slices.Clone(root.Commands()), func(c *cobra.Command) bool { return c.GroupID != topic.ID })
}

// describeCommand writes a command's synopsis, description and flags to page, followed by the
// description and flags of each of its verbs.
func describeCommand(page Page, cmd *cobra.Command) {
	var synopsis []string
	for _, verb := range cmd.Commands() {
		synopsis = append(synopsis, synopsisOf(verb))
	}
	if synopsis == nil || cmd.Use != cmd.Name() { // a command with arguments runs without a verb
		synopsis = append(synopsis, synopsisOf(cmd))
	}
	page.Code(synopsis)
	writeDescription(page, cmd)
	for _, verb := range cmd.Commands() {
		page.Heading(3, cmd.Name()+" "+verb.Name())
		writeDescription(page, verb)
	}
}

func synopsisOf(cmd *cobra.Command) string {
	synopsis := cmd.Parent().CommandPath() + " " + cmd.Use
	if len(listFlags(cmd, false)) > 0 {
		synopsis += " [FLAGS]"
	}
	return synopsis
}

// writeDescription writes a command's help text and its own flags to page. Indented paragraphs are
// written as code examples.
func writeDescription(page Page, cmd *cobra.Command) {
	text := strings.ToUpper(cmd.Short[:1]) + cmd.Short[1:] + ". " + cmd.Long
	for paragraph := range strings.SplitSeq(text, "\n\n") {
		if example, indented := strings.CutPrefix(paragraph, "  "); indented {
			page.Code(strings.Split(example, "\n  "))
		} else {
			page.Paragraph(paragraph)
		}
	}
	if flags := listFlags(cmd, false); len(flags) > 0 {
		page.List(flags)
	}
}

// listFlags returns help entries for the flags of a command or subcommand, including inherited flags. If the
// argument common is true, it returns only the flags marked by MarkCommon, and otherwise only the unmarked
// flags.
func listFlags(cmd *cobra.Command, common bool) (list []Entry) {
	seen := map[string]bool{"help": true}
	add := func(f *pflag.Flag) {
		if _, marked := f.Annotations[commonKey]; marked != common || f.Hidden || seen[f.Name] || cmd.DisableFlagParsing {
			return
		}
		seen[f.Name] = true
		value, text := pflag.UnquoteUsage(f)
		if !slices.Contains([]string{"", "0", "0s", "false", "[]"}, f.DefValue) {
			text += " (default " + f.DefValue + ")"
		}
		dashes := "--"
		if len(f.Name) == 1 {
			dashes = "-"
		}
		list = append(list, Entry{strings.TrimSpace(dashes + f.Name + " " + value), text})
	}
	cmd.Flags().VisitAll(add)
	cmd.PersistentFlags().VisitAll(add)
	cmd.Parent().PersistentFlags().VisitAll(add)
	return list
}

// Complete returns the sorted shell completions for the last of the given words. rootFlags declares the
// flags that are offered when the words name no command.
func Complete(words []string, rootFlags func(*FlagSet)) []string {
	var out strings.Builder
	system := System{Out: &out, Err: io.Discard}
	root := registered(system).build(system)
	rootFlags(root.Flags())
	root.SetArgs(append([]string{cobra.ShellCompNoDescRequestCmd}, words...))
	if root.Execute() != nil {
		return nil
	}
	found := strings.Fields(out.String())
	found = found[:len(found)-1] // the last line is a directive for cobra's own scripts
	slices.Sort(found)
	return slices.Compact(found)
}
