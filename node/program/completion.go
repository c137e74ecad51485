package program

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"dormouse/node/cli"
)

const completionUsage = `Usage:
  dormouse completion bash|zsh|fish

Prints a script that completes commands and flags. The Debian package and make install put
these scripts where the shells find them. By hand:

  source <(dormouse completion bash)
`

// completeCommand is the hidden command that the scripts call, with the words up to the cursor.
const completeCommand = "__complete"

// scripts fall back to file names where the program offers nothing.
var scripts = map[string]string{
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

func completion(args []string, system cli.System) error {
	if len(args) != 1 || scripts[args[0]] == "" {
		return usageError("completion wants one of bash, zsh and fish")
	}
	_, err := fmt.Fprint(system.Out, scripts[args[0]])
	return err
}

// complete returns what the last of the words may become.
func complete(words []string) []string {
	if len(words) == 0 {
		return nil
	}
	last := words[len(words)-1]
	found := slices.DeleteFunc(candidates(words), func(word string) bool { return !strings.HasPrefix(word, last) })
	slices.Sort(found)
	return slices.Compact(found)
}

func candidates(words []string) []string {
	first, flag := words[0], strings.HasPrefix(words[len(words)-1], "-")
	command, err := find(first)
	switch {
	case flag && len(words) == 1:
		return append(flagsOf(nodeFlags()), "--version")
	case flag && (strings.HasPrefix(first, "-") || first == "config" || first == "ready"):
		return flagsOf(nodeFlags())
	case len(words) == 1, len(words) == 2 && first == "help":
		return commandNames()
	case err != nil:
		return nil
	case flag:
		return flagsOf(usageOf(command))
	case len(words) == 2:
		return verbsOf(usageOf(command))
	}
	return nil
}

var (
	flagLine = regexp.MustCompile(`(?m)^  (--[a-z][a-z0-9-]*)`)
	verbLine = regexp.MustCompile(`(?m)^  dormouse \S+ ([a-z][a-z|-]*)`)
)

// flagsOf are the flags that begin a line of a usage text.
func flagsOf(usage string) []string {
	flags := []string{"--help"}
	for _, match := range flagLine.FindAllStringSubmatch(usage, -1) {
		flags = append(flags, match[1])
	}
	return flags
}

// verbsOf are the subcommands in the first paragraph of a usage text.
func verbsOf(usage string) (verbs []string) {
	synopsis, _, _ := strings.Cut(usage, "\n\n")
	for _, match := range verbLine.FindAllStringSubmatch(synopsis, -1) {
		verbs = append(verbs, strings.Split(match[1], "|")...)
	}
	return verbs
}
