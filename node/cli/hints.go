package cli

import (
	"fmt"
	"net/url"
	"regexp"
	"strings"

	"dormouse/internal/util/cmdtree"
)

var plainWord = regexp.MustCompile(`^[\w@%+=:,./-]+$`)

// hint returns a command line for a message to suggest, such as "dormouse bulk show 7" for the command "bulk show". It must
// act where the running command does, so it ends with the flags --api, --user and --tenant that the user has given.
func (inv *invocation) hint(command string, arguments ...any) string {
	words := []string{"dormouse", command}
	for _, argument := range arguments {
		words = append(words, fmt.Sprint(argument))
	}
	_, accepted := cmdtree.Find(strings.Fields(command))
	for _, f := range [][2]string{{"api", withoutUser(inv.apiURL)}, {"user", inv.login}, {"tenant", inv.tenant}} {
		if inv.flags != nil && inv.flags.Changed(f[0]) && accepted.Lookup(f[0]) != nil {
			words = append(words, "--"+f[0], shellWord(f[1]))
		}
	}
	return strings.Join(words, " ")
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
