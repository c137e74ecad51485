package cli

import (
	"strings"

	"dormouse/codec/platform"
)

// forwardFlags holds the flags with which `subscriptions` and `tail` select devices. There, --filter is a condition.
type forwardFlags struct {
	filter, group  string
	includeUnknown bool
	attributes     []string
}

func (o *forwardFlags) declare(f *flagSet) {
	f.StringVar(&o.filter, "select", "", "select the devices that match this search `FILTER`, such as 'attr.customer:C1'; '*' selects all devices")
	f.StringVar(&o.group, "group", "", "select the devices in this `GROUP` and its subgroups; specify the group's name, path or ID")
	f.BoolVar(&o.includeUnknown, "include-unknown", false, "also select the devices that an exclusion may cover, because they have not "+
		"reported the fact that it tests")
	f.StringSliceVar(&o.attributes, "attributes", nil, "add the device's attributes with these comma-separated `NAMES` to each message")
}

// selection returns the search filter that says the same as the flags, and is limited to the given devices, if any.
func (o *forwardFlags) selection(inv *invocation, devices []string) (string, error) {
	filter := strings.TrimSpace(o.filter)
	if inv.flags.Changed("select") && filter == "" {
		return "", wrong("--select must not be empty; '*' selects all devices")
	}
	if filter == platform.AllDevices {
		filter = ""
	}
	if inv.flags.Changed("group") && o.group == "" {
		return "", wrong("--group must not be empty")
	}
	s := selection{devices: devices, group: o.group, filter: filter, rejectsNamesakes: true}
	found, err := s.lookUp(inv)
	if err != nil {
		return "", err
	}
	return found.text(), nil
}
