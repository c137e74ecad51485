package devices

import (
	"net/http"
	"strings"

	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
)

// searchPage holds the suggestions of the search field.
type searchPage struct {
	Typed string
	Rows  []fleetview.DeviceRow
	Pages []web.Link

	Missing  []string // notes on devices that could not be searched
	Counting bool     // these devices can be searched in a moment

	// The following fields are set only on the page that lists all matches.
	Sentence, Next string
	List           web.Link // to the device list, if that shows some of the matches
}

// showSearch handles requests from the search field. While the user types, it suggests pages, and
// devices by name and by attributes. When the user presses Enter, it redirects to the device with exactly that endpoint name, or
// shows the matches if there is no such device.
func showSearch(v *web.Visit) (web.View, error) {
	typed := strings.TrimSpace(v.URL.Query().Get("q"))
	if v.Header.Get("HX-Request") == "" {
		if id, err := fleetview.IDByEndpoint(v, typed); err != nil || id != "" {
			return web.View{Redirect: web.Root + "devices/" + id}, err
		}
		return showMatches(v, typed)
	}
	p := searchPage{Typed: typed}
	if typed == "" {
		return web.View{Template: "search-results", Data: p}, nil
	}
	p.Pages = findPages(v, typed)
	if m := looseMatcher(v, typed); m != nil {
		_, err := p.addLooseMatches(v, m, fleetview.MaxHits)
		return web.View{Template: "search-results", Data: p}, err
	}
	found, err := fleetview.FindDevices(v, typed, "", fleetview.MaxHits)
	for i := range found.Devices {
		p.Rows = append(p.Rows, fleetview.NewDeviceRow(&found.Devices[i], v.Clock))
	}
	return web.View{Template: "search-results", Data: p}, err
}

// redirectToDevice serves links from other systems, which know a device only by its endpoint name.
func redirectToDevice(v *web.Visit) (web.View, error) {
	name := v.PathValue("endpoint")
	id, err := fleetview.IDByEndpoint(v, name)
	if err == nil && id == "" {
		err = web.NewError(http.StatusNotFound, "There is no device with the endpoint name "+name+".")
	}
	return web.View{Redirect: web.Root + "devices/" + id}, err
}
