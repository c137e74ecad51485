package doctor

import (
	"fmt"
	"slices"
)

// maxNamed limits the devices or subscriptions that one finding names.
const maxNamed = 20

// listSome is like list, but ends with "others" in place of the names beyond maxNamed.
func listSome(names []string) string {
	if len(names) > maxNamed {
		names = append(names[:maxNamed:maxNamed], "others")
	}
	return list(names)
}

// nameDevices returns a text such as "2 devices: a and b" for the endpoint names that pick takes from the nodes' reports,
// or "" if there are none.
func (e *exam) nameDevices(pick func(*Report) (names []string, isPartial bool)) string {
	var all []string
	atLeast := ""
	for _, n := range e.reported {
		names, isPartial := pick(n.Report)
		all = append(all, names...)
		if isPartial {
			atLeast = "at least "
		}
	}
	slices.Sort(all)
	all = slices.Compact(all)
	switch len(all) {
	case 0:
		return ""
	case 1:
		return atLeast + "1 device: " + all[0]
	}
	return fmt.Sprintf("%s%d devices: %s", atLeast, len(all), listSome(all))
}
