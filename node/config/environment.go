package config

import (
	"fmt"
	"slices"
	"strings"

	"dormouse/internal/util/usertext"
)

// prefix of the variables that are ours.
const prefix = "DORMOUSE_"

// commandVariables are ours and no settings: the commands of node/cli log in by them.
var commandVariables = []string{"API", "USER", "PASSWORD", "TOKEN", "CA"}

// variable is the environment's name of a setting.
func variable(name string) string {
	return prefix + strings.ToUpper(strings.ReplaceAll(name, "-", "_"))
}

// parseEnvironment finds our variables. An empty one counts as not set.
func parseEnvironment(environ []string) (list []given, warnings []string) {
	for _, entry := range environ {
		key, text, _ := strings.Cut(entry, "=")
		name, ok := strings.CutPrefix(key, prefix)
		if !ok || text == "" || slices.Contains(commandVariables, name) {
			continue
		}
		name = strings.ToLower(strings.ReplaceAll(name, "_", "-"))
		s := find(name)
		switch {
		case variable(name) != key:
			warnings = append(warnings, fmt.Sprintf("the environment variable %s is ignored because its name must be in upper case, as in %s", key, variable(name)))
		case s != nil || name == fileName:
			list = append(list, given{s, text})
		default:
			warnings = append(warnings, fmt.Sprintf("the environment variable %s is not a known setting%s", key, usertext.SuggestAs(name, append(names(), fileName), variable)))
		}
	}
	return list, warnings
}
