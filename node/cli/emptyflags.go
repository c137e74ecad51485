package cli

import (
	"slices"
	"strings"

	"github.com/spf13/pflag"
)

// restrictingFlags lists the command-line flags for which an empty value is an error. Each flag either
// narrows down what a command lists or changes, or supplies a security setting such as a device's key.
var restrictingFlags = strings.Fields(`device filter group silent since state status tenant version
	admin authorization-file psk secret-file start type version-resource
	output series severity until zone script builtin`)

// refuseEmptyFlags returns a usage error if one of the subcommand's restrictingFlags was given a blank
// value. An unset variable in a script produces such a value, and the command would then affect more
// than intended, or add a device without a key.
func refuseEmptyFlags(flags *flagSet) error {
	for _, name := range restrictingFlags {
		if !flags.Changed(name) {
			continue
		}
		var values []string
		if list, isList := flags.Lookup(name).Value.(pflag.SliceValue); isList {
			values = list.GetSlice()
		}
		value, err := flags.GetString(name)
		if err == nil {
			values = []string{value}
		}
		ofSiblingVerb := flags.Lookup(name).Hidden // a flag of another subcommand only causes a warning
		if !ofSiblingVerb && slices.ContainsFunc(values, func(value string) bool { return strings.TrimSpace(value) == "" }) {
			return wrong("--%s must not be empty", name)
		}
	}
	return nil
}
