package campaignview

import (
	"net/url"
	"slices"
	"strings"

	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// KeepingDevices counts the devices that have a desired state, by how their values compare with their
// profile. The counts cover all profiles together, because a search filter cannot select a profile by name.
type KeepingDevices struct {
	States []web.Link // one link for each state; states that need attention come first
	Read   string     // link to the form that reads the desired resources from the devices, or ""
}

// NewKeepingDevices builds the counts and links for the devices that match a search. The census must have
// been counted without the search's "state:" terms, and the links omit those terms too.
func NewKeepingDevices(v *web.Visit, parsed search.Search, census api.Census) (k KeepingDevices) {
	others := fleetview.WithoutKey(search.Search{Words: parsed.Words}, search.State)
	with := func(s search.Search, word string) string { return strings.TrimSpace(s.String() + " desired:" + word) }
	for _, s := range [][2]string{
		{"givenUp", "given up"}, {"drifted", "drifted"}, {"unknown", "not known"},
		{"same", "without drift when last read"},
	} {
		if n := census.By[search.Desired.String()][s[0]]; n > 0 {
			k.States = append(k.States, web.Link{
				Name:    words.Number(n) + " " + s[1],
				Address: web.DevicesURL(with(fleetview.WithoutKey(others, search.Desired), s[0])),
			})
		}
	}
	if v.Can(access.OperationCreate | access.DataRead) {
		k.Read = web.Root + "bulk/new?" + url.Values{"q": {with(others, "*")}, "read": {"kept"}}.Encode()
	}
	return k
}

// CountKeepingDevices counts the tenant's devices by how they compare with their profiles. It returns no
// counts if the API does not respond in time.
func CountKeepingDevices(v *web.Visit) KeepingDevices {
	v, cancel := web.WithTimeout(v, web.SidebarTimeout)
	defer cancel()
	keeping, _ := search.Parse("desired:*")
	census, _ := fleetview.CountDevices(v, keeping)
	return NewKeepingDevices(v, search.Search{}, census)
}

// KeptValues returns the desired values of a device and their parsed paths. Both are nil if the device has no
// desired state.
func KeptValues(v *web.Visit, device string) (paths []lwm2m.Path, values []platform.DesiredValue, err error) {
	s, err := v.API().DesiredState(v.Context(), device)
	if web.IsNotFound(err) {
		return nil, nil, nil
	}
	if err != nil {
		return nil, nil, err
	}
	paths = make([]lwm2m.Path, len(s.Values))
	for i := range paths {
		paths[i], err = lwm2m.ParsePath(s.Values[i].Path)
		if err != nil {
			return paths, s.Values, err
		}
	}
	return paths, s.Values, nil
}

// ReadKeptCommands returns one read command, each on its own line, for every object instance in which any of
// the devices has a desired value. It skips values whose instance is missing on the device.
func ReadKeptCommands(v *web.Visit, devices []string) (string, error) {
	var lines []string
	for _, id := range devices {
		paths, values, err := KeptValues(v, id)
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
