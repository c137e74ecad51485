package cli

import (
	"strings"
)

// restrictingFlags choose what a command lists or changes, or protect what it adds.
var restrictingFlags = strings.Fields(`device filter group silent since state status tenant version
	admin authorization-file psk secret-file start type version-resource
	output series severity until zone script builtin`)

// refuseEmptyFlags refuses a restricting flag of the verb with a blank value. An unset variable in a
// script leaves such a value. The command would then affect more than was meant, or add a device
// without a key.
func refuseEmptyFlags(flags *flagSet) error {
	for _, name := range restrictingFlags {
		value, err := flags.GetString(name)
		if err != nil || !flags.Changed(name) {
			continue
		}
		ofSiblingVerb := flags.Lookup(name).Hidden // such a flag only gets a warning
		if !ofSiblingVerb && strings.TrimSpace(value) == "" {
			return wrong("--%s has an empty value", name)
		}
	}
	return nil
}
