package ui

import (
	"net/url"
	"slices"
	"strings"

	"dormouse/actors/access"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	filter "dormouse/codec/words"
	"dormouse/node/backend"
	"dormouse/node/ui/words"
)

// keepingDevices counts devices by how they stand to their profiles. The search knows no profile's
// name, so they are those of all profiles.
type keepingDevices struct {
	States []pageLink // those that need attention come first
	Read   string     // link to the form that reads their kept values, or ""
}

// newKeepingDevices takes the counts of a search from a census that ignores its word "state".
func (v *visit) newKeepingDevices(search filter.Search, census backend.Census) (k keepingDevices) {
	others := withoutKey(filter.Search{Words: search.Words}, filter.State)
	with := func(s filter.Search, word string) string { return strings.TrimSpace(s.String() + " desired:" + word) }
	for _, s := range [][2]string{{"givenUp", "given up"}, {"drifted", "drifted"}, {"unknown", "not known"}, {"same", "without drift when last read"}} {
		if n := census.By[filter.Desired.String()][s[0]]; n > 0 {
			k.States = append(k.States, pageLink{words.Number(n) + " " + s[1], devicesAddress(with(withoutKey(others, filter.Desired), s[0]))})
		}
	}
	if v.can(access.OperationCreate | access.DataRead) {
		k.Read = Root + "bulk/new?" + url.Values{"q": {with(others, "*")}, "read": {"kept"}}.Encode()
	}
	return k
}

// countKeepingDevices counts those of the whole tenant. A page can do without them.
func (v *visit) countKeepingDevices() keepingDevices {
	v, cancel := withTimeout(v, sidebarTimeout)
	defer cancel()
	keeping, _ := filter.Parse("desired:*")
	census, _ := v.countDevices(keeping)
	return v.newKeepingDevices(filter.Search{}, census)
}

// keptValues returns the values that a device is to keep, and their paths. It may keep none.
func (v *visit) keptValues(device string) (paths []lwm2m.Path, values []platform.DesiredValue, err error) {
	s, err := v.api().DesiredState(v.Context(), device)
	if isNotFound(err) {
		return nil, nil, nil
	}
	if err != nil {
		return nil, nil, err
	}
	paths = make([]lwm2m.Path, len(s.Values))
	for i := 0; i < len(paths) && err == nil; i++ {
		paths[i], err = lwm2m.ParsePath(s.Values[i].Path)
	}
	return paths, s.Values, err
}

// readKeptCommands returns the commands that read each instance in which one of the devices keeps a value.
func (v *visit) readKeptCommands(devices []string) (string, error) {
	var lines []string
	for _, id := range devices {
		paths, values, err := v.keptValues(id)
		if err != nil {
			return "", err
		}
		for i, p := range paths {
			if line := "read " + p.Parent().String(); values[i].State != "missing" && !slices.Contains(lines, line) {
				lines = append(lines, line)
			}
		}
	}
	return strings.Join(lines, "\n"), nil
}
