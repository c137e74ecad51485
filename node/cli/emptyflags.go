package cli

import (
	"strings"
)

// selectingFlags choose what a command lists or changes.
var selectingFlags = []string{"device", "group", "silent", "since", "state", "status", "tenant", "version"}

// refuseEmptyFlags refuses a selecting flag with a blank value. An unset variable in a script leaves
// such a value, and the command would then affect more than was meant.
func refuseEmptyFlags(flags *flagSet) error {
	for _, name := range selectingFlags {
		if value, err := flags.GetString(name); err == nil && flags.Changed(name) && strings.TrimSpace(value) == "" {
			return wrong("--%s has an empty value", name)
		}
	}
	return nil
}
