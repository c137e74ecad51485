package program

import (
	"fmt"

	"dormouse/internal/util/cmdtree"
	"dormouse/node/cli"
	"dormouse/node/config"
)

func init() { cmdtree.Register(declareCompletion) }

// declareCompletion declares the completion command, which has one subcommand for each supported shell.
func declareCompletion(system cmdtree.System) cmdtree.Command {
	c := cmdtree.Command{
		Use: "completion", Short: "print the completion script for a shell", Topic: cmdtree.Program,
		Long: `The Debian package and make install put the completion scripts where the shells find them. To load a script manually, run:
  source <(dormouse completion bash)`,
	}
	for shell, script := range completionScripts {
		c.Verbs = append(c.Verbs, cmdtree.Command{Use: shell, Short: "print the completion script for " + shell, Run: func() error {
			_, err := fmt.Fprint(system.Out, script)
			return err
		}})
	}
	return c
}

// completeCommand is the hidden command that the shell completion scripts call. Its arguments are the
// words up to the cursor.
const completeCommand = "__complete"

// completionScripts contains the completion script for each supported shell. The scripts fall back to
// file names if the program offers no completion. Unlike cobra's scripts, they work without the
// bash-completion package.
var completionScripts = map[string]string{
	"bash": `_dormouse() {
	local IFS=$'\n'
	COMPREPLY=($("$1" __complete "${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null))
}
complete -o default -F _dormouse dormouse
`,
	"zsh": `#compdef dormouse
_dormouse() {
	local -a found
	found=(${(f)"$($words[1] __complete "${(@)words[2,CURRENT]}" 2>/dev/null)"})
	if (( $#found )); then compadd -a found; else _files; fi
}
if [[ $funcstack[1] == _dormouse ]]; then _dormouse "$@"; else compdef _dormouse dormouse; fi
`,
	"fish": `function __dormouse_complete
	set -l words (commandline -opc)
	set -l current (commandline -ct)
	$words[1] __complete $words[2..] "$current" 2>/dev/null | string match -r -- '.+'
end
complete -c dormouse -f -n '__dormouse_complete >/dev/null' -a '(__dormouse_complete)'
`,
}

// printCompletions prints the completions of the last word, one per line.
func printCompletions(words []string, system cli.System) error {
	for _, word := range complete(words) {
		if _, err := fmt.Fprintln(system.Out, word); err != nil {
			return err
		}
	}
	return nil
}

func complete(words []string) []string {
	return cmdtree.Complete(words, func(f *cmdtree.FlagSet) {
		f.Bool("version", false, "")
		declareNodeFlags(f)
	})
}

// declareNodeFlags adds the node's settings to a flag set, so that shell completion can offer them. The
// flags are parsed by package config, not by this flag set.
func declareNodeFlags(f *cmdtree.FlagSet) {
	for _, topic := range config.Topics() {
		for _, s := range topic.Settings {
			f.String(s.Name, "", s.Help)
			if s.Form == "" {
				f.Lookup(s.Name).NoOptDefVal = "true"
			}
		}
	}
}
