package config

import (
	"fmt"
	"strings"

	"dormouse/internal/util/usertext"
)

// arguments are the flags, read but not applied.
type arguments struct {
	given []given
	file  string
}

// parseFlags reads --name value, --name=value, and for a Boolean --name.
func parseFlags(args []string) (a arguments, err error) {
	for len(args) > 0 {
		arg := args[0]
		args = args[1:]
		name, ok := strings.CutPrefix(arg, "--")
		if !ok {
			name, ok = strings.CutPrefix(arg, "-")
		}
		if !ok || name == "" {
			return a, fmt.Errorf("unexpected argument %q: only flags are accepted here", arg)
		}
		name, text, assigned := strings.Cut(name, "=")
		if name == "help" || name == "h" {
			return a, ErrHelp
		}
		s := find(name)
		if s == nil && name != fileName {
			dashed := func(s string) string { return "--" + s }
			return a, fmt.Errorf("unknown flag --%s%s", name, usertext.SuggestAs(name, append(names(), fileName), dashed))
		}
		switch {
		case assigned:
		case s != nil && s.form == "":
			text = "true"
		case len(args) == 0:
			return a, fmt.Errorf("--%s requires a value", name)
		default:
			text, args = args[0], args[1:]
		}
		if s == nil {
			a.file = text
			continue
		}
		a.given = append(a.given, given{s, text})
	}
	return a, nil
}
