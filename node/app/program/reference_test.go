package program

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"dormouse/internal/util/cmdtree"
	"dormouse/node/config"
)

var rewrite = flag.Bool("rewrite", false, "write docs/settings.md and docs/command-line.md anew")

const (
	rewriteCommand = "go test ./node/app/program -run TestReferences -rewrite"
	generatedNote  = "\n<!-- Generated from the code by: " + rewriteCommand + " -->\n\n"

	settingsIntroduction = "# Settings of a node\n" + generatedNote +
		"This page lists all flags of a node. Each flag can also be set as an environment variable, or as a key in the YAML file. The key is the name of the flag without its leading dashes.\n" +
		"`dormouse flags` prints this list, and [configuration.md](configuration.md) explains how to configure a node.\n"

	commandsIntroduction = "# Command line reference\n" + generatedNote +
		"`dormouse help COMMAND` prints the same texts. Without a command, `dormouse` runs a node with its [settings](settings.md).\n\n" +
		"- Flags can appear anywhere after the command, and can begin with one dash or two. Everything after `--` is treated as an argument.\n" +
		"- A subcommand rejects any flag that it does not support.\n" +
		"- Data goes to standard output, and messages go to standard error.\n" +
		"- Every `list` and `show` accepts `--json`, and then prints one JSON document. Where the flag's description says \"a line of JSON\", each item is a document of its own, so an empty list prints nothing.\n" +
		"- The exit status is 0 for success, 1 for a failure, and 2 for a wrong command line, unless a command says otherwise.\n"
)

// sharedFlagsMarkdown describes a flag only once if several subcommands of a command have it with
// the same meaning. The sections of these subcommands only name the flag.
type sharedFlagsMarkdown struct {
	cmdtree.Markdown
	all     *outline
	command string
	inVerbs bool                       // the command's first subcommand has begun
	verbsOf map[cmdtree.Entry][]string // the command's subcommands that have each flag
}

func (m *sharedFlagsMarkdown) Heading(level int, title string) {
	if level < 3 {
		m.command, m.inVerbs, m.verbsOf = title, false, map[cmdtree.Entry][]string{}
	} else if !m.inVerbs {
		m.inVerbs = true
		m.writeSharedFlags()
	}
	m.Markdown.Heading(level, title)
}

func (m *sharedFlagsMarkdown) writeSharedFlags() {
	var shared []cmdtree.Entry
	for _, section := range m.all.verbs {
		if verb, found := strings.CutPrefix(section, m.command+" "); found {
			for _, f := range m.all.flags[section] {
				if m.verbsOf[f] = append(m.verbsOf[f], verb); len(m.verbsOf[f]) == 2 {
					shared = append(shared, f)
				}
			}
		}
	}
	if shared == nil {
		return
	}
	for i, f := range shared {
		// A flag with several meanings needs to say where this one applies.
		for other := range m.verbsOf {
			if other != f && flagName(other) == flagName(f) {
				shared[i].Text = "for " + strings.Join(m.verbsOf[f], ", ") + ": " + f.Text
			}
		}
	}
	m.Markdown.Heading(3, "Shared flags of "+m.command)
	m.Markdown.List(shared)
}

func (m *sharedFlagsMarkdown) List(flags []cmdtree.Entry) {
	var own []cmdtree.Entry
	var shared []string
	for _, f := range flags {
		if len(m.verbsOf[f]) > 1 {
			shared = append(shared, flagName(f))
		} else {
			own = append(own, f)
		}
	}
	if own != nil {
		m.Markdown.List(own)
	}
	if shared != nil {
		slices.Sort(shared)
		fmt.Fprintf(m.Out, "\n[Shared flags](#shared-flags-of-%s): `%s`\n", m.command, strings.Join(shared, "`, `"))
	}
}

func flagName(f cmdtree.Entry) string { return strings.Fields(f.Term)[0] }

func TestReferences(t *testing.T) {
	var settings, commands strings.Builder
	settings.WriteString(settingsIntroduction)
	writeSettings(cmdtree.Markdown{Out: &settings}, 1)
	fmt.Fprintf(&settings, "\n## Keys that need no restart\n\n`dormouse reload` applies these keys of the YAML file:\n\n- `%s`\n", strings.Join(config.Live, "`\n- `"))
	commands.WriteString(commandsIntroduction)
	cmdtree.WriteReference(&sharedFlagsMarkdown{Markdown: cmdtree.Markdown{Out: &commands}, all: newOutline()})

	for file, want := range map[string]string{"../../../docs/settings.md": settings.String(), "../../../docs/command-line.md": commands.String()} {
		if *rewrite {
			if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if stored, err := os.ReadFile(file); err != nil || string(stored) != want {
			t.Errorf("%s is stale (%v): %s", file, err, rewriteCommand)
		}
	}
}
