package cli

import (
	"context"
	"errors"
	"net/url"
	"strconv"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/service/groups"
	"dormouse/node/view"
)

// selection holds the flags --device, --group and --filter. A device must meet all of those that are given.
type selection struct {
	devices        []string
	group, filter  string
	includeUnknown bool // see unknownFlag

	// rejectsNamesakes makes a group's name ambiguous even if it is the whole path of one of the groups. The commands
	// that send something to devices set it.
	rejectsNamesakes bool
}

func (s *selection) flags(f *flagSet) {
	f.StringArrayVar(&s.devices, "device", nil, "select this `DEVICE`, by endpoint name or ID; may be repeated")
	f.StringVar(&s.group, "group", "", "select the devices in this `GROUP` and its subgroups; specify the group's name, path or ID")
	f.StringVar(&s.filter, "filter", "", "select the devices that match this search `FILTER`, such as 'state:late'; '*' selects all devices")
}

// commandFlags is flags for a command that sends something to the devices.
func (s *selection) commandFlags(f *flagSet) {
	s.rejectsNamesakes = true
	s.flags(f)
}

// unknownFlag declares --include-unknown for a command that calls confirm.
func (s *selection) unknownFlag(f *flagSet) {
	f.BoolVar(&s.includeUnknown, "include-unknown", false, includeUnknownHelp)
}

func (s *selection) isSet() bool { return len(s.devices) > 0 || s.group != "" || s.filter != "" }

func (s *selection) isOnlyGroup() bool { return len(s.devices) == 0 && s.group != "" && s.filter == "" }

func (s *selection) isOnlyDevices() bool {
	return len(s.devices) > 0 && s.group == "" && s.filter == ""
}

// selected is a selection whose names have been looked up.
type selected struct {
	devices []target
	group   ids.Object
	filter  string
}

// lookUp checks the filter, and fails if a device or the group does not exist.
func (s *selection) lookUp(inv *invocation) (found selected, err error) {
	found.filter = s.filter
	if s.filter != "" && !s.rejectsNamesakes { // the node checks the filter of a command, with advice that suits the command
		parsed, err := search.ParseStrict(s.filter)
		if err != nil {
			return found, wrong("--filter: %v", err)
		}
		if len(parsed.Words) == 0 {
			return found, wrong("--filter must contain a condition; '*' selects all devices")
		}
	}
	for _, name := range s.devices {
		device, err := inv.findDevice(name)
		if err != nil {
			return found, err
		}
		found.devices = append(found.devices, device)
	}
	if s.group != "" {
		found.group, err = s.lookUpGroup(inv)
	}
	return found, err
}

func (s *selection) lookUpGroup(inv *invocation) (ids.Object, error) {
	object, err := inv.findGroup(s.group)
	id := object.ID
	if err != nil && !s.rejectsNamesakes {
		var group groups.Location
		_, group, err = inv.loadGroup(s.group)
		id = group.ID
	}
	if err != nil {
		return 0, err
	}
	return ids.ParseObject(id)
}

// text returns the search filter that says the same as the flags, or "" without any.
func (s selected) text() string {
	var endpoints []string
	for _, device := range s.devices {
		endpoints = append(endpoints, device.endpoint)
	}
	return api.JoinSelection(endpoints, s.group, s.filter)
}

// addTo adds the selection to the query of a request. If the route has a parameter for the ID of one device, the argument
// source names it. Otherwise the selection is sent as q, which a node of an earlier release rejects rather than ignores.
func (s selected) addTo(query url.Values, source string) {
	if source != "" && len(s.devices) == 1 {
		query.Set(source, s.devices[0].id.String())
		s.devices = nil
	}
	if text := s.text(); text != "" {
		query.Set("q", text)
	}
}

// targets returns the selection in the form of a bulk operation or a campaign, which have exactly one of the three.
func (s selected) targets() (deviceIDs []string, groupID, filter string) {
	switch {
	case s.filter != "" || s.group != 0 && s.devices != nil:
		return nil, "", s.text()
	case s.group != 0:
		return nil, s.group.String(), ""
	}
	for _, device := range s.devices {
		deviceIDs = append(deviceIDs, device.id.String())
	}
	return deviceIDs, "", ""
}

// review returns the search filter of the selection, and warns about its doubtful terms. The result isEmpty is true if it
// is certain that no device is selected.
func (s *selection) review(inv *invocation) (text string, isEmpty bool, err error) {
	found, err := s.lookUp(inv)
	if err != nil || !s.isSet() {
		return "", false, err
	}
	var page api.Found
	err = inv.fetch(platform.DevicesPath, url.Values{"q": {found.text()}, "pageSize": {"1"}, "strict": {"true"}}, &page)
	inv.printWarnings(page.Warnings)
	return found.text(), page.Count.Exact && page.Count.Total == 0, err
}

var (
	errNoSelection  = wrong("select the devices with at least one of --filter, --group and --device")
	errNoneSelected = errors.New("no device matches the selection, among those that you may see")
)

// reviewForExport is like review, but fails if no device is selected, because an empty file would look like a result.
func (s *selection) reviewForExport(inv *invocation) (text string, err error) {
	text, isEmpty, err := s.review(inv)
	if err == nil && isEmpty {
		err = errNoneSelected
	}
	return text, err
}

// confirm prepares the query of an action, whose parameter q has the selection. It lets the node reject a doubtful filter that
// the user has not confirmed, and names the devices that the action spares.
func (s *selection) confirm(inv *invocation, query url.Values) error {
	if s.filter == "" {
		return nil
	}
	check := url.Values{"q": query["q"], "pageSize": {"1"}, "forAction": {"true"}}
	if len(new(search.Selection{Text: s.filter}.Search()).FactExclusions()) > 0 {
		query.Set("includeUnknown", strconv.FormatBool(s.includeUnknown))
		check["includeUnknown"] = query["includeUnknown"]
	}
	var found api.Found
	err := inv.fetch(platform.DevicesPath, check, &found)
	if found.Spared > 0 {
		inv.printWarnings([]string{found.SparedNote() + " To include such devices, add --include-unknown."})
	}
	return err
}

// list returns the selected devices, sorted by name. If isAction is set, a doubtful filter must be confirmed.
func (s *selection) list(inv *invocation, isAction bool) (devices []*api.FoundDevice, err error) {
	found, err := s.lookUp(inv)
	action := url.Values{"q": {found.text()}}
	if err == nil && isAction {
		err = s.confirm(inv, action)
	}
	if err != nil {
		return nil, err
	}
	parsed, err := search.ParseStrict(found.text())
	if err != nil {
		return nil, wrong("the selection is not valid: %v", err)
	}
	parsed = parsed.Unsorted()
	parsed.Order = search.Name
	get := func(path string, query url.Values, result any) error {
		query.Set("strict", "true")
		query["includeUnknown"] = action["includeUnknown"]
		return inv.fetch(path, query, result)
	}
	for device, err := range (view.Columns{}).All(context.Background(), get, parsed) {
		if err != nil {
			return nil, err
		}
		devices = append(devices, device)
	}
	return devices, nil
}
