package program

import (
	_ "embed"
	"fmt"
	"strings"

	"dormouse/internal/util/cmdtree"
	"dormouse/internal/util/release"
	"dormouse/node/cli"
	"dormouse/node/config"
)

func init() {
	register(cmdtree.Command{Use: "manual", Short: "print the manual page", Long: `To read the manual page without installing it, run:
  dormouse manual | man -l -`}, withoutArguments(printManual))
	register(cmdtree.Command{Use: "flags", Short: "list the flags of a node"}, withoutArguments(printNodeFlags))
}

//go:embed dormouse.1.in
var manualTemplate string

func printManual(system cli.System) error {
	var flags, commands strings.Builder
	writeSettings(cmdtree.Roff{Out: &flags}, 2)
	cmdtree.WriteReference(cmdtree.Roff{Out: &commands})
	_, err := strings.NewReplacer("@VERSION@", release.Version, "@FLAGS@\n", flags.String(), "@COMMANDS@\n", commands.String()).
		WriteString(system.Out, manualTemplate)
	return err
}

func printNodeFlags(system cli.System) error {
	_, err := fmt.Fprint(system.Out, "Each of the following node flags can also be set as an environment variable or as a key in the YAML file.\n\n")
	writeSettings(&cmdtree.Text{Out: system.Out}, 1)
	return err
}

// writeSettings writes the descriptions of a node's flags to page, with one heading of the given level
// for each topic.
func writeSettings(page cmdtree.Page, level int) {
	for _, topic := range config.Topics() {
		var flags []cmdtree.Entry
		for _, s := range topic.Settings {
			flags = append(flags, cmdtree.Entry{Term: s.Synopsis(), Text: s.Explanation()})
		}
		page.Heading(level, topic.Title)
		page.List(flags)
	}
}
