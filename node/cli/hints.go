package cli

import (
	"fmt"
	"net/url"
	"regexp"
	"strings"

	"dormouse/internal/util/cmdtree"
)

// A hint is a command that a message suggests. It must act where the running command does, so it gets the flags --api,
// --user and --tenant that the user has given. They are added to the message's format string, and never to its
// arguments, which may be the text of users. Print a hint with say, or format it with one of the functions below.

func (inv *invocation) sprintf(format string, args ...any) string {
	format = inv.completeHints(format)
	return fmt.Sprintf(format, args...)
}

func (inv *invocation) errorf(format string, args ...any) error {
	format = inv.completeHints(format)
	return fmt.Errorf(format, args...)
}

func (inv *invocation) wrong(format string, args ...any) error {
	return wrong("%s", inv.sprintf(format, args...))
}

var (
	// hintStart matches the program's name and the two words that may name a command and its verb.
	hintStart = regexp.MustCompile(`\bdormouse ([a-z][a-z-]*(?: [a-z][a-z-]*)?)`)
	// hintArguments matches the arguments of a hint: formatting verbs, flags, and placeholders in capitals.
	hintArguments = regexp.MustCompile(`^(?: (?:%(?:\[\d\])?[dsv]|--[a-z-]+|[A-Z]{2,}\b))*`)
	plainWord     = regexp.MustCompile(`^[\w@%+=:,./-]+$`)
)

// completeHints adds the flags to the end of each hint in a format string.
func (inv *invocation) completeHints(format string) string {
	var out strings.Builder
	done := 0
	for _, at := range hintStart.FindAllStringSubmatchIndex(format, -1) {
		name, flags := inv.flagsOfHint(format[at[2]:at[3]])
		end := at[2] + len(name)
		arguments := hintArguments.FindString(format[end:])
		end += len(arguments)
		isPrefix := at[0] == 0 && strings.HasPrefix(format[end:], ":") // as in "dormouse diff: ..."
		if isPrefix || strings.Contains(arguments, "--help") {
			continue
		}
		out.WriteString(format[done:end] + strings.ReplaceAll(flags, "%", "%%"))
		done = end
	}
	return out.String() + format[done:]
}

// flagsOfHint returns the command with which text begins, and the given flags that it accepts, each after a space.
func (inv *invocation) flagsOfHint(text string) (name, flags string) {
	words := strings.Fields(text)
	count, accepted := cmdtree.Find(words)
	for _, f := range [][2]string{{"api", withoutUser(inv.apiURL)}, {"user", inv.login}, {"tenant", inv.tenant}} {
		if inv.flags != nil && inv.flags.Changed(f[0]) && accepted.Lookup(f[0]) != nil {
			flags += " --" + f[0] + " " + shellWord(f[1])
		}
	}
	return strings.Join(words[:count], " "), flags
}

// remarkOnHints returns a sentence that names the flags for a hint in a message from the node, or "" if none are needed.
// The message itself cannot be completed, because it may contain the text of users.
func (inv *invocation) remarkOnHints(message string) string {
	for _, match := range hintStart.FindAllStringSubmatch(message, -1) {
		name, flags := inv.flagsOfHint(match[1])
		if flags != "" {
			return " Add" + flags + " when you run dormouse " + name + "."
		}
	}
	return ""
}

func withoutUser(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return ""
	}
	u.User = nil
	return u.String()
}

// shellWord quotes text for a POSIX shell, if that is necessary.
func shellWord(text string) string {
	if plainWord.MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}
