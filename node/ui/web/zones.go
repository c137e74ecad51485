package web

import (
	_ "embed"
	"slices"
	"strings"
)

// zoneNames has the zones of the file zone.tab in the IANA time zone database, one on each line.
//
//go:embed zones.txt
var zoneNames string

// ZoneOptions returns the options of a list of time zones. The list begins with the user's own zone and with UTC, and also
// has the chosen zone, which may be an offset or an older name.
func ZoneOptions(v *Visit, chosen string) (options []InputOption) {
	first := slices.Compact([]string{ZoneOf(v.Clock).String(), "UTC"})
	others := slices.DeleteFunc(strings.Fields(zoneNames), func(name string) bool { return slices.Contains(first, name) })
	if chosen != "" && !slices.Contains(first, chosen) && !slices.Contains(others, chosen) {
		first = append(first, chosen)
	}
	for _, name := range slices.Concat(first, others) {
		options = append(options, InputOption{Value: name, Label: name})
	}
	return options
}
